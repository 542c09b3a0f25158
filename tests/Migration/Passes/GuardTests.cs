using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using static Orleans.Doozer.CopyProblemKind;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests the marker and the membership tables, which keep a pass away from an application's data.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class GuardTests : PassTest
{
    private const string Marker = "doozer-copy/marker";
    private static readonly TimeSpan Abandoned = TimeSpan.FromDays(3);

    [Theory]
    [InlineData(KeyFormat.Redis, "cart/bob")]
    [InlineData(KeyFormat.Ids, "cart/bob")]
    [InlineData(KeyFormat.Sql, "cart/bob")]
    [InlineData(KeyFormat.Redis, "order/1")]
    [InlineData(KeyFormat.Redis, null)]
    public async Task Finish_TargetHasDataThatNoPassWrote_NeedsItsClusterIdAndOverwrite(KeyFormat format, string? grain)
    {
        Use(KeyFormat.Redis, format);
        Target.Storages["PubSubStore"] = new();
        if (grain is null)
        {
            Target.Reminders.Put("own");
        }
        else
        {
            Target.Put(grain);
        }

        await FinishAsync().FailsAsync(UnknownCluster, "'blue'");
        Target.Membership.Add(SiloStatus.Dead);
        await FinishAsync().FailsAsync(TargetInUse, "Overwrite");
        Assert.Null(Target["cart/ann"]);
        Overwrite = true;

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Finish_TargetHasOnlyRecordsThatAreLeftBehind_NeedsOverwrite()
    {
        Target.Put("gone/1");
        Target.Membership.Add(SiloStatus.Dead);
        Configure = copy => copy.LeftBehind.Add("gone/gone");

        await FinishAsync().FailsAsync(TargetInUse);
    }

    [Fact]
    public async Task Finish_OnlyTheCountShowsDataInTheTarget_NeedsOverwrite()
    {
        Target.Put("cart/ann", "newer");
        Target.Membership.Add(SiloStatus.Dead);
        Target.Keys = StateKeys.FromGrainIds(_ => AsyncEnumerable.Empty<GrainId>(), _ => Task.FromResult(1L));

        await FinishAsync().FailsAsync(TargetInUse);

        Assert.Equal("newer", Target["cart/ann"]);
    }

    [Fact]
    public async Task Pass_AfterTheLastOne_NeedsOverwriteAndTheSameClusterId()
    {
        await AssertMovesAsync();

        await RehearseAsync().FailsAsync(TargetInUse);
        Overwrite = true;
        Target.ClusterId = "green";
        await RehearseAsync().FailsAsync(UnknownCluster, "'green'");
        Target.ClusterId = "blue";
        await RehearseAsync().SucceedsAsync();

        // The rehearsal has written no state, but has taken the target over.
        Overwrite = false;
        Target.ClusterId = "green";
        await AssertMovesAsync();
    }

    [Fact]
    public async Task Finish_SiloHasJoinedTheTargetSinceTheRehearsal_NamesIt()
    {
        Target.Membership.Add(SiloStatus.Dead);
        await RehearseAsync().SucceedsAsync();
        await RehearseAsync().SucceedsAsync();

        var late = Target.Membership.Add(SiloStatus.Dead);

        await FinishAsync().FailsAsync(TargetInUse, late.SiloAddress.ToParsableString());
    }

    [Theory]
    [InlineData("write cart/")]
    [InlineData("clear cart/")]
    public async Task Pass_FirstChangeOfTheTarget_FollowsTheMarker(string call)
    {
        Target.Put(call == "write cart/" ? "cart/bob" : "cart/ann");
        Target.Put("cart/old");
        Target.Membership.Add(SiloStatus.Dead);
        Overwrite = true;
        Target.BeforeCall = On(
            call, () => Assert.Equal("Default", Assert.Single(Target.Records, record => record.IsMarker).Storage));

        await AssertMovesAsync();
    }

    [Fact]
    public async Task Marker_DefaultStorageIsSkipped_IsInTheFirstOtherStorage()
    {
        Source.Put("order/1");
        Configure = copy => copy.SkippedStorages.Add("Default");

        await FinishAsync().SucceedsAsync();

        Assert.Equal("PubSubStore", Assert.Single(Target.Records, record => record.IsMarker).Storage);
    }

    [Fact]
    public async Task Finish_MarkerCannotBeWritten_WritesNothing()
    {
        Target.BeforeCall = On($"write {Marker}", () => throw new IOException("read-only"));

        await FinishAsync().FailsAsync(ProviderFailed, "marker", "read-only");

        Assert.Empty(Target.Records);
    }

    [Fact]
    public Task Finish_TargetsMarkerIsInvalid_Fails()
    {
        Target.Put(Marker, "{");

        return FinishAsync().FailsAsync(TargetInUse, Marker);
    }

    [Theory]
    [InlineData(null, true, false)]
    [InlineData("{", false, false)]
    [InlineData("""{"isSealed":false,"clusterId":"blue","silos":[]}""", false, false)]
    [InlineData("""{"isSealed":true,"clusterId":"blue","silos":[]}""", true, true)]
    public async Task Pass_SourcesMarker_DecidesWhetherItsDataIsTrusted(string? marker, bool isWayBack, bool isFinished)
    {
        Use(KeyFormat.Ids);
        Source.Storages["named"] = new(KeyFormat.Ids);
        if (marker is not null)
        {
            Source.Put(Marker, marker);
        }

        RequireFinishedSource = isWayBack;
        var strict = await RehearseAsync();
        AcceptSource = true;

        Assert.Equal(isFinished ? [] : [UnfinishedSource], strict.Problems.Select(problem => problem.Kind));
        await AssertMovesAsync();
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Finish_SourceListsNoSilo_WritesNothing(bool lacksTable)
    {
        Source.Membership.Rows.Clear();
        Source.Membership.Add(SiloStatus.Active, port: 0);
        if (lacksTable)
        {
            Source.Membership.BeforeRead = () => throw new KeyNotFoundException();
        }

        await FinishAsync().FailsAsync(UnknownCluster, "ClusterId 'blue'");

        Assert.Empty(Target.Records);
    }

    [Fact]
    public Task Finish_MembershipTableCannotBeRead_ReportsTheCause()
    {
        Target.Membership.BeforeRead = () => throw new IOException("the table is locked");

        return FinishAsync().FailsAsync(ProviderFailed, "the table is locked");
    }

    [Fact]
    public async Task Rehearsal_NoSiloRunsOnTheSource_WarnsOfAWrongClusterId()
    {
        Source.Membership.Add(SiloStatus.Active, Abandoned);

        AssertWarns(await RehearseAsync().SucceedsAsync(), "ClusterId 'blue'");
    }

    [Theory]
    [InlineData("source")]
    [InlineData("target")]
    public async Task Finish_SiloSendsHeartbeats_WritesNothing(string role)
    {
        var table = (role == "source" ? Source : Target).Membership;
        var row = table.Add(SiloStatus.Active, TimeSpan.FromHours(26));
        table.BeforeRead = () => row.IAmAliveTime += TimeSpan.FromSeconds(1);

        await FinishAsync().FailsAsync(SiloRunning, $"on the {role}", "db1");

        Assert.Empty(Target.Records);
    }

    [Fact]
    public async Task Finish_SiloStopsAndIsKilled_WaitsUntilItsLastRowIsStale()
    {
        var row = Source.Membership.Add(SiloStatus.Active);
        var changedAt = 0L;
        Source.Configure = silo => silo.Configure<ClusterMembershipOptions>(options =>
        {
            options.IAmAliveTablePublishTimeout = TimeSpan.FromMilliseconds(200);
            options.NumMissedTableIAmAliveLimit = 3;
        });
        When("Checking whether", () => Source.Membership.BeforeRead = () =>
        {
            Source.Membership.BeforeRead = null;
            row.Status = SiloStatus.ShuttingDown;
            row.IAmAliveTime += TimeSpan.FromSeconds(1);
            changedAt = TimeProvider.System.GetTimestamp();
        });
        var waited = TimeSpan.Zero;
        Source.BeforeCall = On("read cart/", () => waited = TimeProvider.System.GetElapsedTime(changedAt));

        await AssertMovesAsync();

        Assert.Equal(SiloStatus.ShuttingDown, row.Status);
        Assert.True(waited >= TimeSpan.FromMilliseconds(600), $"the pass waited only {waited}");
    }

    [Theory]
    [InlineData("source", "joins")]
    [InlineData("source", "beats")]
    [InlineData("source", "stops")]
    [InlineData("target", "joins")]
    public async Task Finish_SiloRunsDuringThePass_FailsAndDoesNotSealTheTarget(string role, string sign)
    {
        var table = (role == "source" ? Source : Target).Membership;
        var paused = table.Add(SiloStatus.Active, Abandoned);
        When("Verifying states", sign switch
        {
            "joins" => () => table.Add(SiloStatus.Dead),
            "beats" => () => paused.IAmAliveTime += TimeSpan.FromSeconds(1),
            _ => () => paused.Status = SiloStatus.Dead,
        });

        var report = await FinishAsync().FailsAsync(SiloRunning, $"on the {role}");

        Assert.Equal(1, report.ProblemCount);
        Assert.Contains("\"isSealed\":false", Target[Marker], StringComparison.Ordinal);
    }

    [Fact]
    public async Task Finish_DevelopmentClustering_FailsWhileThePrimarySiloListens()
    {
        var port = TestPorts.Take();
        using var primary = new TcpListener(IPAddress.Loopback, port);
        Source.Configure = silo => silo.UseDevelopmentClustering(new IPEndPoint(IPAddress.Loopback, port));
        primary.Start();

        await FinishAsync().FailsAsync(SiloRunning, $"{port}");
        primary.Stop();

        AssertWarns(await AssertMovesAsync(), $"{port}");
    }

    [Fact]
    public async Task Finish_RealTableReplacesDevelopmentClustering_ReadsThatTable()
    {
        Source.Configure = silo => silo.UseDevelopmentClustering(new IPEndPoint(IPAddress.Loopback, TestPorts.Take()))
            .Services.AddSingleton<IMembershipTable>(Source.Membership);

        Assert.Empty((await AssertMovesAsync()).Warnings);
    }

    [Fact]
    public async Task Pass_ProvidersOfBothSides_GetTheClusterAndServiceIds()
    {
        var ids = new List<string>();
        Target.ClusterId = "green";
        Source.Configure = Target.Configure = silo => silo.Services.AddOptions<MemoryDatabase.StorageOptions>("named")
            .Configure<IOptions<ClusterOptions>>(
                (_, cluster) => ids.Add($"{cluster.Value.ServiceId} {cluster.Value.ClusterId}"));

        await AssertMovesAsync();

        Assert.Equal(["shop blue", "shop green"], ids);
    }

    [Fact]
    public void Copy_EmptyIdOrUri_IsRejected()
    {
        Assert.Throws<ArgumentException>(() => CreateCopy(serviceId: ""));
        Assert.Throws<ArgumentException>(() => new CopySide("", _ => { }));
        Assert.Throws<ArgumentException>(() => CopySide.Embedded("doozer:?ca=127.0.0.1:1", clusterId: "", null));
        Assert.NotNull(Record.Exception(() => CopySide.Embedded("")));
    }

    [Fact]
    public async Task Pass_BothSidesLackListsOfKeys_NamesEachStorage()
    {
        var source = Source.CreateSide();
        var target = Target.CreateSide();
        source.Keys.Remove("named");
        target.Keys.Remove("Default");

        var report = await CreateCopy(source, target).FinishAsync().FailsAsync(CopyProblemKind.Configuration, "Keys[\"named\"]");

        Assert.Equal(2, report.ProblemCount);
    }

    [Theory]
    [InlineData("source")]
    [InlineData("target")]
    public Task Pass_OneSideLacksAStorage_NamesIt(string role)
    {
        (role == "source" ? Source : Target).Storages.Remove("PubSubStore");

        return FinishAsync().FailsAsync(CopyProblemKind.Configuration, role, "'PubSubStore'");
    }

    [Fact]
    public Task Pass_ExtraStateUsesAnUnknownStorage_NamesIt()
    {
        Configure = copy => copy.ExtraStates.Add(new("basket", "items", "archive"));

        return FinishAsync().FailsAsync(CopyProblemKind.Configuration, "'archive'", "basket");
    }

    [Fact]
    public Task Pass_TargetHasNoStorageForTheMarker_Fails()
    {
        Target.Storages.Clear();
        Configure = copy => copy.SkippedStorages.UnionWith(Shop.Storages);

        return FinishAsync().FailsAsync(CopyProblemKind.Configuration, "marker");
    }
}
