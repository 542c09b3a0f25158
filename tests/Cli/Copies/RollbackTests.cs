using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests;

/// <summary>Tests <c>doozer rollback</c> and <c>doozer versions</c> against a real gateway.</summary>
public sealed class RollbackTests : IAsyncLifetime
{
    private GatewayHost _host = null!;

    private SingleNodeStore Store => _host.Store;

    public async Task InitializeAsync()
    {
        _host = await GatewayHost.StartAsync();
        Store.WallMs = new DateTimeOffset(2026, 6, 1, 12, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Assert.Equal("total=33554432\n/config days=30 bytes=4194304\n", (await RunAsync("versions", "add", "/config")).Output);
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Theory]
    [InlineData(null)]
    [InlineData("2026-06-01T14:01+02:00")]
    public async Task Rollback_TargetLeftTheHistory_RestoresDeletionsAndAFileThatBecameADirectory(string? time)
    {
        Store.Set("/config/shop/Port", "1");
        long target = Store.Set("/config/shop/Beta", "true");
        string expected = (await RunAsync("dump", "/config/**")).Output;
        Store.WallMs += 120_000;
        Store.Set("/config/shop/Port", "2");
        Store.Delete("/config/shop/Beta");
        Store.Set("/config/shop/Beta/Name", "AlwaysOn");
        for (int i = 0; i < 1100; i++)
        {
            Store.Nop();
        }

        CommandResult dry = await RunAsync("rollback", "/config/shop", "--to", time ?? $"{target}", "--dry-run");
        CommandResult real = await RunAsync("rollback", "/config/shop", "--to", time ?? $"{target}");

        Assert.Equal("delete /config/shop/Beta/Name\ncreate /config/shop/Beta\nchange /config/shop/Port\n", dry.Output);
        Assert.Equal((0, dry.Output), (real.ExitCode, real.Output));
        Assert.Equal(expected, (await RunAsync("dump", "/config/**")).Output);
        Assert.Equal(0, (await RunAsync("versions", "purge", "/config/shop/Port", "--force")).ExitCode);
        Assert.Equal(2, (await RunAsync("rollback", "/config/shop", "--to", time ?? $"{target}")).ExitCode);
    }

    [Theory]
    [InlineData("/config", 0, null)]
    [InlineData("/config", 1, "is inside a transaction")]
    [InlineData("/config", 2, null)]
    [InlineData("/config/ann", 0, "choose /config, which")]
    [InlineData("/config/ann", 2, null)]
    public async Task Rollback_UndoesAPartOfATransaction_NeedsForce(string path, int offset, string? refusal)
    {
        string[] command = ["rollback", path, "--to", $"{await TransferAsync() + offset}"];
        Revision before = Store.Current.Revision;

        CommandResult result = await RunAsync(command);

        Assert.Equal((refusal is null ? 0 : 2, refusal is null), (result.ExitCode, Store.Current.Revision > before));
        Assert.Contains(refusal ?? "rolled", result.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync([.. command, "--force"])).ExitCode);
        Assert.Equal("1", Store.Current.GetEntry("/config/ann/name")!.Text);
    }

    [Theory]
    [InlineData("backup -", 1, true)]
    [InlineData("backup -", 2, false)]
    [InlineData("dump /config/*/sum", 1, true)]
    [InlineData("dump /config/ann/*", 1, false)]
    [InlineData("export /config", 0, false)]
    [InlineData("export /config", 1, true)]
    public async Task Copy_AtAnEarlierRevision_HasNoPartialTransaction(string command, int offset, bool isRefused)
    {
        long before = await TransferAsync();

        CommandResult result = await RunAsync(["-r", $"{before + offset}", .. command.Split(' ')]);

        Assert.Equal((isRefused ? 2 : 0, isRefused), (result.ExitCode, result.Output.Length == 0));
        Assert.Equal(isRefused, result.Error.Contains($"use revision {before}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("rollback /config --to REV")]
    [InlineData("-r REV dump /config/**")]
    [InlineData("-r REV export /config")]
    public async Task Command_RevisionSeemsInsideATransactionThatLeftTheHistory_OnlyWarns(string command)
    {
        long before = await TransferAsync();
        for (int i = 0; i < 1100; i++)
        {
            Store.Nop();
        }

        CommandResult result = await RunAsync(command.Replace("REV", $"{before + 1}", StringComparison.Ordinal).Split(' '));

        Assert.Equal(0, result.ExitCode);
        Assert.Contains("seems to be inside a transaction", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("1h30m", -5_400_000L)]
    [InlineData("365d", -31_536_000_000L)]
    [InlineData("0", null)]
    [InlineData("-5m", null)]
    public void Target_Age_HasTheSyntaxOfOtherDurations(string text, long? timeMs)
    {
        Assert.Equal(timeMs is not null, RollbackTarget.TryParse(text, DateTimeOffset.UnixEpoch, out RollbackTarget? target));
        Assert.Equal(timeMs, target?.TimeMs);
    }

    [Theory]
    [InlineData("60", "8", "64")]
    [InlineData("60d", "8MiB", "65536KiB")]
    [InlineData("1440h", "8388608B", "64 MiB")]
    public async Task Versions_LimitsWithOrWithoutUnits_AreTheSame(string days, string size, string total)
    {
        CommandResult result = await RunAsync("versions", "add", "/config", "--days", days, "--size", size, "--total", total);

        Assert.Equal("total=67108864\n/config days=60 bytes=8388608\n", result.Output);
    }

    [Theory]
    [InlineData("ls", "shop/\n")]
    [InlineData("stat", "d 1\n")]
    public async Task Token_ReadsAParentAtARevisionThatLeftTheHistory_SeesItsOwnDirectory(string verb, string expected)
    {
        ClusterIdentity cluster = ClusterIdentity.FromSecret(ClusterSecret.Create());
        await using GatewayHost host = await GatewayHost.StartAsync(store: Store, listen: options => options.UseTls(cluster));
        AccessToken token = AccessToken.Create("shop", cluster);
        Store.Set(AccessEntry.PathOf("shop"), new AccessEntry(token.Key, ["/config/shop/**"], [], false).ToString());
        Store.Set("/config/billing/Port", "1");
        long old = Store.Set("/config/shop/Port", "1");
        Store.Delete("/config/shop/Port");
        for (int i = 0; i < 1100; i++)
        {
            Store.Nop();
        }

        var run = new CommandRun { Environment = { ["DOOZER_TOKEN"] = token.ToString() } };
        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={host.Address}", "-r", $"{old}", verb, "/config"], []);

        Assert.Equal((expected, ""), (result.Output, result.Error));
    }

    [Fact]
    public async Task Rollback_SeveralTransactions_NeedsForceStopsAtAConflictAndCanBeRerun()
    {
        string target = $"{Store.Set("/config/keep", "1")}";
        for (int i = 100; i < 200; i++)
        {
            Store.Set($"/config/{i}", "surplus");
        }

        Assert.Contains("--force", (await RunAsync("rollback", "/config", "--to", target)).Error, StringComparison.Ordinal);
        Store.OnWrite = _ =>
        {
            Store.Set("/config/199", "concurrent");
            return Task.FromResult<WriteReply?>(null);
        };
        CommandResult stopped = await RunAsync("rollback", "/config", "--to", target, "--force");
        Store.OnWrite = null;

        Assert.Equal((1, "concurrent"), (stopped.ExitCode, Store.Current.GetEntry("/config/199")!.Text));
        Assert.Contains("64 of 100", stopped.Error, StringComparison.Ordinal);
        Assert.Equal(0, (await RunAsync("rollback", "/config", "--to", target)).ExitCode);
        Assert.Equal("keep\n", (await RunAsync("ls", "/config")).Output);
    }

    [Fact]
    public async Task Rollback_StopsAfterEvictingItsTarget_IsCompletedFromTheSavedCopy()
    {
        DirectoryInfo state = Directory.CreateTempSubdirectory();
        await RunAsync("versions", "add", "/config", "--size", "48KiB", "--force");
        long target = Enumerable.Range(100, 100).Max(i => Store.Set($"/config/shop/{i}", "good"));
        string expected = (await RunAsync("dump", "/config/**")).Output;
        _ = Enumerable.Range(100, 101).Max(i => Store.Set($"/config/shop/{i}", "bad"));
        for (int i = 0; i < 1100; i++)
        {
            Store.Nop();
        }

        string[] command = ["rollback", "/config/shop", "--to", $"{target}", "--force"];
        Store.OnWrite = _ =>
        {
            Store.Set("/config/shop/199", "concurrent");
            return Task.FromResult<WriteReply?>(null);
        };
        CommandResult stopped = await RunWithStateAsync();
        FileInfo saved = Assert.Single(state.GetFiles("*", SearchOption.AllDirectories));
        Assert.True(OperatingSystem.IsWindows() || saved.UnixFileMode == (UnixFileMode.UserRead | UnixFileMode.UserWrite));
        Store.OnWrite = null;
        CommandResult elsewhere = await RunAsync(command);
        CommandResult resumed = await RunWithStateAsync();
        FileInfo[] left = state.GetFiles("*", SearchOption.AllDirectories);
        state.Delete(recursive: true);

        Assert.Equal((1, 2, 0), (stopped.ExitCode, elsewhere.ExitCode, resumed.ExitCode));
        Assert.Equal(expected, (await RunAsync("dump", "/config/**")).Output);
        Assert.Empty(left);

        Task<CommandResult> RunWithStateAsync() => new CommandRun { Environment = { ["XDG_STATE_HOME"] = state.FullName } }
            .RunAsync(["-a", $"doozer:?ca={_host.Address}", .. command], []);
    }

    [Fact]
    public async Task Versions_LeaderHasSetALimit_Warns()
    {
        Assert.Empty((await RunAsync("versions")).Error);
        Store.Set("/ctl/versions/limit", "total=5000 floor=1000");

        Assert.Contains("limited to total=5000", (await RunAsync("versions")).Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("versions purge /config", "--force")]
    [InlineData("versions remove /config", "--force")]
    [InlineData("versions add /config --days 1", "--force")]
    [InlineData("versions add /config/shop", "overlaps")]
    [InlineData("rollback /config --to 2026-06-01T12:00", "with a zone")]
    [InlineData("rollback /config --to 1000", "no revision 1000")]
    public async Task Command_DangerousOrInvalid_IsRefusedAndChangesNothing(string command, string message)
    {
        var before = Store.Current.Revision;

        CommandResult result = await RunAsync(command.Split(' '));

        Assert.Equal((2, before), (result.ExitCode, Store.Current.Revision));
        Assert.Contains(message, result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Plan_CallersClockIsPastAllDeadlines_DeletesTheNewMarkerAndKeepsTheOldOne()
    {
        RollbackFile old = new("/paid/old", default, new(1), Expiry.At(DateTimeOffset.UnixEpoch.AddMinutes(1)));

        var plan = RollbackPlan.Create("/paid", [old, old with { Path = "/paid/new" }], [old], DateTimeOffset.UnixEpoch.AddDays(1));

        Assert.Equal((WriteKind.Delete, "/paid/new"), (Assert.Single(plan.Changes).Write.Kind, plan.Changes[0].Path));
    }

    [Fact]
    public void Plan_EphemeralAndControlFiles_AreLeftAlone()
    {
        var plan = RollbackPlan.Create(
            DoozerPath.Root,
            [At("/a", isEphemeral: true), At("/b/lock", isEphemeral: true), At("/ctl/new")],
            [At("/a/x"), At("/b"), At("/c", isEphemeral: true), At("/ctl/old"), At("/d")],
            DateTimeOffset.UnixEpoch);

        Assert.Equal("/d", Assert.Single(plan.Changes).Path);
        Assert.Equal(["/a/x", "/b"], plan.Blocked.Select(change => change.Path));

        static RollbackFile At(string path, bool isEphemeral = false) => new(path, default, new(1), new(isEphemeral ? 7 : 0));
    }

    [Fact]
    public async Task Rollback_GrainStateWasCleared_RestoresItBeyondTheTombstonesLease()
    {
        const string State = "/grain/shop/Default/cart%2Fk7/state";
        long target = Store.Set(State, "9");
        LeaseId lease = await SetEphemeralAsync(State);

        CommandResult result = await RunAsync("rollback", DoozerPath.Parent(State), "--to", $"{target}");
        Store.Delete(lease.Path);

        Assert.Equal((0, $"change {State}\n"), (result.ExitCode, result.Output));
        Assert.Equal("9", Store.Current.GetEntry(State)?.Text);
    }

    [Fact]
    public async Task Rollback_ClearedStateWithALongId_MakesItsNameRecordPermanent()
    {
        string state = OrleansFiles.StateFile("/grain/shop/Default", $"cart/{new string('k', 300)}", "state");
        string names = OrleansFiles.FindNameRecord(state)!;

        // A clear does not change the record's value.
        Store.Set(names, "{}");
        long target = Store.Set(state, "9");
        await SetEphemeralAsync(names, "{}"u8.ToArray());
        await SetEphemeralAsync(state);

        CommandResult result = await RunAsync("rollback", DoozerPath.Parent(state), "--to", $"{target}");

        Assert.Equal((0, $"change {state}\nchange {names}\n"), (result.ExitCode, result.Output));
        Assert.True(Store.Current.LeaseOf(names).IsNone);
    }

    [Fact]
    public async Task Rollback_EphemeralFileIsInThePlaceOfAFile_NeedsForceAndFailsUntilItIsGone()
    {
        Store.Set("/app/a", "1");
        string[] command = ["rollback", "/app", "--to", $"{Store.Set("/app/b", "1")}"];
        Store.Set("/app/a", "2");
        LeaseId lease = await SetEphemeralAsync("/app/b");

        CommandResult refused = await RunAsync(command);
        CommandResult first = await RunAsync([.. command, "--force"]);
        CommandResult second = await RunAsync([.. command, "--force"]);
        Store.Delete(lease.Path);
        CommandResult third = await RunAsync(command);

        Assert.Equal((2, ""), (refused.ExitCode, refused.Output));
        Assert.Equal((1, "change /app/a\n"), (first.ExitCode, first.Output));
        Assert.Equal((1, ""), (second.ExitCode, second.Output));
        Assert.DoesNotContain("needs no change", second.Error, StringComparison.Ordinal);
        Assert.Equal((0, "create /app/b\n"), (third.ExitCode, third.Output));
    }

    [Theory]
    [InlineData("/", "delete /orleans/settings/timeout\n")]
    [InlineData("/orleans", "delete /orleans/settings/timeout\ndelete /orleans/shop/silo/a\nchange /orleans/shop/version\n")]
    [InlineData("/orleans/shop/version", "change /orleans/shop/version\n")]
    public async Task Rollback_MembershipHasChanged_SkipsItUnlessThePathNamesIt(string path, string changes)
    {
        long target = Store.Set("/orleans/shop/version", "1");
        Store.Set("/orleans/shop/version", "2");
        Store.Set("/orleans/shop/silo/a", "active");
        Store.Set("/orleans/settings/timeout", "data");

        CommandResult result = await RunAsync("rollback", path, "--to", $"{target}", "--force");

        Assert.Equal((0, changes), (result.ExitCode, result.Output));
        Assert.Equal(path == "/", result.Error.Contains("/orleans are skipped", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("/", "delete /orleans-streams/data\n")]
    [InlineData("/orleans-stream/shop", "delete /orleans-stream/shop/events/0/2\ncreate /orleans-stream/shop/events/0/1\n")]
    public async Task Rollback_StreamEventsHaveChanged_SkipsThemUnlessThePathNamesThem(string path, string changes)
    {
        long target = Store.Set("/orleans-stream/shop/events/0/1", "delivered");
        await RunAsync("rm", "/orleans-stream/shop/events/0/1");
        Store.Set("/orleans-stream/shop/events/0/2", "queued");
        Store.Set("/orleans-streams/data", "data");

        CommandResult result = await RunAsync("rollback", path, "--to", $"{target}", "--force");

        Assert.Equal((0, changes), (result.ExitCode, result.Output));
        Assert.Equal(path == "/", result.Error.Contains("/orleans-stream are skipped", StringComparison.Ordinal));
    }

    /// <summary>Changes two directories in one transaction, and then another file. Returns the revision before both.</summary>
    private async Task<long> TransferAsync()
    {
        long before = Store.Set("/config/ann/name", "1");
        Store.WallMs++;
        await CommandRun.WithInputAsync("/config/ann/sum 60\n/config/bob/sum 40\n", "-a", $"doozer:?ca={_host.Address}", "load");
        Store.WallMs++;
        Store.Set("/config/ann/name", "2");
        return before;
    }

    /// <summary>Writes an ephemeral file, which is a tombstone if it is below /grain.</summary>
    private async Task<LeaseId> SetEphemeralAsync(string path, byte[]? value = null)
    {
        LeaseId lease = LeaseId.Create();
        Store.Set(lease.Path, "7200000 test");
        DoozerWrite write = new(WriteKind.Set, path, value ?? OrleansFiles.Tombstone.ToArray(), lease);
        await Store.WriteAsync(new(Store.NewRequestId(), new DoozerTransaction([], [write], [])), default);
        Assert.Equal(lease, Store.Current.LeaseOf(path));
        return lease;
    }

    private Task<CommandResult> RunAsync(params string[] arguments) =>
        CommandRun.OfAsync(["-a", $"doozer:?ca={_host.Address}", .. arguments]);
}
