using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Tests 'doozer access' for operators and for members, who may query their own access.</summary>
[Collection(PrivateTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class AccessCommandTests(PrivateNode shared)
{
    [Fact]
    public async Task Member_QueriesRightsLocksAndLeases_SeesItsOwn()
    {
        var token = (await AsOperatorAsync("access", "add", "team", "--for", "team")).Output.Trim();
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Secret = shared.Secret } });
        await using var other = await client.AcquireLockAsync("other");

        var rights = await AsMemberAsync(token, "access");
        var locks = await AsMemberAsync(token, "lock", "team", "--", Programs.Doozer, "locks");
        var leases = await AsMemberAsync(token, "lock", "team", "--", Programs.Doozer, "lease");

        Assert.Equal((0, "", 2), (rights.ExitCode, rights.Error, rights.Output.Trim().Split('\n').Length));
        Assert.Matches("\nteam +.*/config/team", rights.Output);
        Assert.Contains("/keys/team/*", rights.Output, StringComparison.Ordinal);
        Assert.Equal((0, "", 2), (locks.ExitCode, locks.Error, locks.Output.Trim().Split('\n').Length));
        Assert.Matches("\nteam +holds ", locks.Output);
        Assert.Equal((0, "", 2), (leases.ExitCode, leases.Error, leases.Output.Trim().Split('\n').Length));
    }

    [Fact]
    public async Task Member_HasNothingToList_LearnsThatOthersWereNotSearched()
    {
        var token = (await AsOperatorAsync("access", "add", "idle", "--for", "idle")).Output.Trim();
        await AsOperatorAsync("put", "/job/idle/state", "damaged");

        ProgramResult[] lists =
            [await AsMemberAsync(token, "jobs"), await AsMemberAsync(token, "locks"), await AsMemberAsync(token, "lease")];

        Assert.All(lists, list => Assert.Equal(0, list.ExitCode));
        Assert.All(lists, list => Assert.Contains("that the access token may read", list.Error, StringComparison.Ordinal));
        Assert.Contains("/job/idle/state is not listed", lists[0].Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Member_OperatesStreams_SeesAndChangesOnlyThoseOfItsService()
    {
        var writer = (await AsOperatorAsync("access", "add", "mine", "--write", "/orleans-stream/mine/**")).Output.Trim();
        var reader = (await AsOperatorAsync("access", "add", "viewer", "--read", "/orleans-stream/mine/**")).Output.Trim();
        var stranger = (await AsOperatorAsync("access", "add", "streamless", "--read", "/config/**")).Output.Trim();
        await AsOperatorAsync("put", "/orleans-stream/mine/events/failed/0/1", "batch/1 orders a 0\nx");
        await AsOperatorAsync("put", "/orleans-stream/theirs/events/failed/0/2", "batch/1 orders b 0\nx");

        var list = await AsMemberAsync(reader, "streams");
        Assert.Matches("^PROVIDER.*\nmine/events +orders/a +failed .*\n$", list.Output);
        Assert.Contains("permission", (await AsMemberAsync(stranger, "streams")).Error, StringComparison.Ordinal);
        Assert.Equal(2, (await AsMemberAsync(reader, "streams", "discard", "1")).ExitCode);
        Assert.Equal(3, (await AsMemberAsync(writer, "streams", "show", "2")).ExitCode);
        Assert.Equal("retried 1 batch of orders/a\n", (await AsMemberAsync(writer, "streams", "retry", "--all")).Output);
        Assert.Equal(0, (await AsMemberAsync(writer, "streams", "discard", "--all", "--queued", "--force")).ExitCode);
        Assert.Matches("^PROVIDER.*\ntheirs/events +orders/b +failed .*\n$", (await AsOperatorAsync("streams")).Output);
        await AsOperatorAsync("streams", "discard", "2");
    }

    [Fact]
    public async Task Secret_IsChanged_ReportsExpiringTokensAndARenewedOneStillWorks()
    {
        const string Ending = "tokens expire";
        var next = ClusterSecret.Create();
        var old = (await AsOperatorAsync("access", "add", "renewed", "--read", "/config/**")).Output.Trim();
        await AsOperatorAsync("access", "add", "forgotten", "--read", "/config/**");
        try
        {
            await shared.AcceptAsync(shared.Secret, next);
            Assert.Matches($"{Ending}.*forgotten.*renewed", (await AsOperatorAsync("access")).Error);
            var renewal = await AsOperatorAsync("access", "renew", "renewed");
            Assert.Matches($"{Ending}.*forgotten", renewal.Error);
            Assert.DoesNotContain("renewed", (await AsOperatorAsync("status")).Output, StringComparison.Ordinal);

            await shared.AcceptAsync(next);

            Assert.Matches("these access tokens no longer work: .*forgotten", (await AsOperatorAsync("status")).Output);
            Assert.Equal(0, (await AsMemberAsync(renewal.Output.Trim(), "access")).ExitCode);
            Assert.NotEqual(0, (await AsMemberAsync(old, "access")).ExitCode);
        }
        finally
        {
            await shared.AcceptAsync(shared.Secret);
        }
    }

    private Task<ProgramResult> AsOperatorAsync(params string[] arguments) => RunAsync("DOOZER_SECRET_FILE", shared.SecretFile, arguments);

    private Task<ProgramResult> AsMemberAsync(string token, params string[] arguments) => RunAsync("DOOZER_TOKEN", token, arguments);

    private Task<ProgramResult> RunAsync(string variable, string value, string[] arguments) =>
        Programs.RunAsync(Programs.Doozer, arguments, uri: shared.Node.Uri, environment: new Dictionary<string, string> { [variable] = value });
}
