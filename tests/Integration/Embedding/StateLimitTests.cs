using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Storage;

namespace Orleans.Doozer.Integration.Tests.Embedding;

[Trait(Tier.Name, Tier.Ci)]
public sealed class StateLimitTests
{
    [Theory]
    [InlineData("events", "such as an event log")]
    [InlineData("PubSubStore", "all subscriptions of one stream")]
    public async Task Write_TooLargeAndRetried_IsLoggedOnceWithItsGrainAndRemedy(string name, string remedy)
    {
        using var log = new LogLines();
        await using var cluster = await TestCluster.StartAsync(1, options =>
            options.ConfigureSilo = silo => silo.AddDoozerGrainStorage(name).Services.AddSingleton<ILoggerProvider>(log));
        var storage = cluster.Node(0).Services.GetRequiredKeyedService<IGrainStorage>(name);
        var incompressible = new Random(1).GetHexString(3 << 20);
        Task WriteAsync() => storage.WriteStateAsync("log", GrainId.Parse("list/7"), new GrainState<string>(incompressible));

        await Assert.ThrowsAsync<OrleansException>(WriteAsync);
        var failure = await Assert.ThrowsAsync<OrleansException>(WriteAsync);

        Assert.Matches($"list/7 .*MaxValueBytes.*{remedy}", failure.Message);
        Assert.Equal(failure.Message, Assert.Single(log.Of(typeof(DoozerGrainStorage).FullName!)));
    }

    [Fact]
    public void Report_SubscriptionsInAStorageOfAnotherName_RecognizesOrleansGrain()
    {
        using var host = ApplicationSilo.Build(silo => silo.AddMemoryStreams("events"));
        var type = host.Services.GetRequiredService<IClusterManifestProvider>().LocalGrainManifest.Grains
            .Single(grain => grain.Value.Properties.ContainsValue("PubSubRendezvousGrain")).Key;

        var failure = new RejectedStates("events", NullLogger.Instance, TimeProvider.System)
            .Report("state", GrainId.Create(type, "1"), new(DoozerErrorCode.LimitExceeded, "too large"));

        Assert.Contains("all subscriptions of one stream", failure.Message, StringComparison.Ordinal);
    }
}
