using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the permissions of access tokens on a node with a secret.</summary>
[Collection(PrivateTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class AccessTokenTests(PrivateNode shared)
{
    private const string Denied = "permission denied";

    [Fact]
    public async Task Port_HolderOfToken_MayDoWhatItAllowsAndNothingElse()
    {
        var token = await AddAsync(new("", ["/config/**"], ["/lock/shop/**"], false));
        using var connection = await OpenAsync(token);

        async Task<string> Ask(int verb, string path) => (await connection.CallAsync(Create(verb, path), CancellationToken.None)).ErrDetail;

        Assert.Empty(await Ask(DoozerVerb.Get, "/config/shop"));
        Assert.Empty(await Ask(DoozerVerb.Set, "/lock/shop/a"));
        Assert.Empty(await Ask(DoozerVerb.Walk, "/lock/shop/*"));
        Assert.Contains(Denied, await Ask(DoozerVerb.Set, "/config/shop"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Get, "/other"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Stat, "/other"), StringComparison.Ordinal);
        Assert.Empty(await Ask(DoozerVerb.GetDirectory, "/"));
        Assert.Contains(Denied, await Ask(DoozerVerb.GetDirectory, "/ctl"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.GetDirectory, "/other/"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Walk, "/**"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Wait, "/**"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Snapshot, "/**"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Delete, "/ctl/cal/0"), StringComparison.Ordinal);
        Assert.Contains(Denied, await Ask(DoozerVerb.Access, "/"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Port_HolderOfToken_GainsNoPermissionsThroughTransactions()
    {
        using var connection = await OpenAsync(await AddAsync(new("", ["/config/**"], ["/lock/shop/**"], false)));

        async Task<string> Commit(TransactionCall call) =>
            (await connection.CallAsync(new() { Verb = DoozerVerb.Transaction, Value = call.ToByteString() }, CancellationToken.None)).ErrDetail;

        TransactionWrite Write(string path) => new() { Kind = (int)WriteKind.Set, Path = path };
        Assert.Empty(await Commit(new() { Then = { Write("/lock/shop/b") }, Reads = { "/config/shop" } }));
        Assert.Contains(Denied, await Commit(new() { Then = { Write("/lock/shop/b"), Write("/config/shop") } }), StringComparison.Ordinal);
        Assert.Contains(Denied, await Commit(new() { Otherwise = { Write("/config/shop") } }), StringComparison.Ordinal);
        Assert.Contains(Denied, await Commit(new() { Reads = { "/other" } }), StringComparison.Ordinal);
        Assert.Contains(Denied, await Commit(new() { Compares = { new TransactionCompare { Kind = (int)CompareKind.Exists, Path = "/other" } } }), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Port_TokenRevoked_ClosesOpenWatchesAndRejectsNewConnections()
    {
        var token = await AddAsync(new("", ["/config/**"], [], false));
        using var connection = await OpenAsync(token);
        var watch = connection.CallAsync(Create(DoozerVerb.Wait, "/config/**"), CancellationToken.None);

        await using (var client = CreateClient())
        {
            await client.DeleteAsync(AccessEntry.PathOf(token.Name), Revision.Clobber);
        }

        await Assert.ThrowsAsync<ConnectionLostException>(() => watch);
        using var next = await OpenAsync(token);
        var refusal = await Assert.ThrowsAsync<NotAdmittedException>(() => next.CallAsync(Create(DoozerVerb.Get, "/config/shop"), CancellationToken.None));
        Assert.Contains("taken back", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Client_WithTheTokenOfAService_AccessesOnlyItsOwnResources()
    {
        var token = await AddAsync(ServicePermissions.Add(new("", [], [], false), ["shop"], "access"));
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Token = token.ToString() } });

        Assert.Null(await client.GetAsync("/config/shop/colour"));
        foreach (var name in new[] { "shop", "shop/orders" })
        {
            await using var held = await client.AcquireLockAsync(name);
            await using var place = await client.AcquireLockAsync(LockTarget.Semaphore(name, 2));
            await using var leadership = await client.CampaignAsync(name, "here"u8.ToArray());
            await foreach (var leader in client.WatchLeaderAsync(name))
            {
                Assert.Equal("here", leader?.Text);
                break;
            }
        }

        foreach (var name in new[] { "shopping", "other" })
        {
            var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.AcquireLockAsync(name));
            Assert.Equal(DoozerErrorCode.AccessDenied, refusal.Code);
            Assert.Matches($"'{token.Name}' .* write /lock/{name}", refusal.Message);
            Assert.Equal(DoozerErrorCode.AccessDenied, (await Assert.ThrowsAsync<DoozerException>(() => client.GetAsync($"/job/{name}/state"))).Code);
        }
    }

    [Fact]
    public async Task Job_OfAServiceWithItsToken_Runs()
    {
        var token = await AddAsync(ServicePermissions.Add(new("", [], [], false), ["shop"], "access"));
        var ran = new TaskCompletionSource();
        var builder = Host.CreateApplicationBuilder();
        builder.Services.AddDoozerClient(shared.Node.Uri, client => client.Identity = new() { Token = token.ToString() })
            .AddScheduledJob("shop/report", "* * * * * *", (_, _) => Task.FromResult(ran.TrySetResult()));
        using var host = builder.Build();
        await host.StartAsync();

        await ran.Task.WaitAsync(TimeSpan.FromSeconds(30));

        await host.StopAsync();
    }

    /// <summary>Sending all patterns at once would exceed the request size limit of a read-only client.</summary>
    [Fact]
    public async Task Client_ThatMayOnlyRead_WatchesAThousandPatterns()
    {
        var token = await AddAsync(new("", ["/config/**"], [], false));
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Token = token.ToString() } });
        await using var writer = CreateClient();
        var start = await client.RevisionAsync();
        string[] paths = [.. Enumerable.Range(0, 1000).Select(number => $"/config/{new string('x', 100)}/{number}")];

        var watches = Array.ConvertAll(paths, path => client.WaitAsync(path, start.Next));
        await Task.WhenAll(paths.Select(path => writer.CreateAsync(path, "")));

        Assert.Equal(paths, (await Task.WhenAll(watches)).Select(change => change.Path));
    }

    [Fact]
    public async Task Client_TokenIsRevoked_LosesItsLockAndReceivesTheReason()
    {
        var token = await AddAsync(ServicePermissions.Add(new("", [], [], false), ["shop"], "access"));
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Token = token.ToString() }, LeaseTime = TimeSpan.FromSeconds(4) });
        await using var held = await client.AcquireLockAsync("shop/taken");

        await using (var operators = CreateClient())
        {
            await operators.DeleteAsync(AccessEntry.PathOf(token.Name), Revision.Clobber);
        }

        await Task.Delay(Timeout.Infinite, held.Lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.GetAsync("/config/shop"));
        Assert.Equal(DoozerErrorCode.AccessDenied, refusal.Code);
        Assert.Contains("taken back", refusal.Message, StringComparison.Ordinal);
    }

    private static Request Create(int verb, string path)
    {
        var request = new Request { Verb = verb, Path = path, Offset = 0, Value = ByteString.Empty };
        if (verb is DoozerVerb.Set or DoozerVerb.Delete)
        {
            request.Rev = -1;
        }
        else if (verb == DoozerVerb.Wait)
        {
            request.Rev = long.MaxValue;
        }

        return request;
    }

    private DoozerClient CreateClient() => DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Secret = shared.Secret } });

    private async Task<AccessToken> AddAsync(AccessEntry entry)
    {
        var token = AccessToken.Create($"token-{Guid.NewGuid():N}", ClusterIdentity.FromSecret(shared.Secret));
        await using var client = CreateClient();
        await client.CreateAsync(AccessEntry.PathOf(token.Name), (entry with { Key = token.Key }).ToString());
        return AccessToken.Parse(token.ToString());
    }

    private Task<WireConnection> OpenAsync(AccessToken token) =>
        WireConnection.OpenAsync(new(shared.Node.Address.Host, shared.Node.Port), CancellationToken.None, ClusterIdentity.FromToken(token));
}
