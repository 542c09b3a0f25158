using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Primitives;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests which services are resolved again after a change.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DiscoveryGrowthTests
{
    private const string Address = "http://10.0.0.7:5000";

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    public async Task Change_OfOneAmongManyServices_SignalsOnlyThatOne(int services)
    {
        await using var store = await CountedStore.StartAsync();
        var names = Enumerable.Range(0, services).Select(number => $"shop{number}").ToList();
        names.ForEach(name => store.Store.Set($"{ServiceFiles.DirectoryOf(name)}/1", Address));
        using var known = new KnownEndpoints(store.Client, NullLogger<KnownEndpoints>.Instance, new FakeTimeProvider());
        var found = await Task.WhenAll(names.Append("other-host").Select(name => FoundEndpoints.FindAsync(known, name)));

        store.Store.Set($"{ServiceFiles.DirectoryOf("SHOP0")}/2", Address);
        await ChangeAsync(found[0].Tokens);

        Assert.Single(found, service => service.Tokens.Exists(token => token.HasChanged));
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("_http.shop")]
    public async Task Endpoint_FirstInstanceComesAndGoes_IsSignaledEachTime(string announced)
    {
        await using var store = await CountedStore.StartAsync();
        using var known = new KnownEndpoints(store.Client, NullLogger<KnownEndpoints>.Instance, new FakeTimeProvider());
        await using var provider = new EndpointProvider(known, "shop", "http", []);
        var path = $"{ServiceFiles.DirectoryOf(announced)}/1";
        Action[] changes = [() => store.Store.Set(path, Address), () => store.Store.Delete(path), () => store.Store.Set(path, Address)];

        foreach (var (step, change) in changes.Index())
        {
            var found = new FoundEndpoints();
            await provider.PopulateAsync(found, default);
            Assert.Equal(step % 2, found.Endpoints.Count);
            change();
            await ChangeAsync(found.Tokens);
        }
    }

    private static async Task ChangeAsync(List<IChangeToken> tokens)
    {
        var changed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var registration = new CompositeChangeToken(tokens).RegisterChangeCallback(_ => changed.TrySetResult(), null);
        await changed.Task.WaitAsync(TestTimes.Hang);
    }
}
