using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;

namespace Orleans.Doozer.Migration.Tests.Passes;

/// <summary>Tests a pass on the store of an embedded silo, whose rows are in the cluster's register.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class EmbeddedSideTests : PassTest, IAsyncLifetime
{
    private readonly ScratchDirectory _data = new();
    private readonly string _address = $"127.0.0.1:{TestPorts.Take(1, 5_000, 10_000, 15_000, 20_000)[0]}";
    private Shop _silo = null!;

    private CopySide Embedded => Describe("local");

    private IMembershipTable Register => _silo.Services.GetRequiredService<IMembershipTable>();

    public async Task InitializeAsync() => _silo = await Shop.StartAsync(Shop.CreateBuilder(
        MemoryDatabase.Service,
        "local",
        silo => silo.UseEmbeddedDoozer().AddDoozerGrainStorage("named")
            .Configure<ClusterMembershipOptions>(table => table.IAmAliveTablePublishTimeout = TimeSpan.FromMilliseconds(200)),
        new()
        {
            ["Orleans:Doozer:Address"] = _address,
            ["Orleans:Doozer:DataDirectory"] = _data.Path,
            ["Orleans:Doozer:Temporary"] = "true",
        }));

    public async Task DisposeAsync()
    {
        await _silo.DisposeAsync();
        _data.Dispose();
    }

    [Fact]
    public async Task WayBack_EmbeddedSiloRuns_AllowsOnlyARehearsal()
    {
        await _silo.Cart("ann").SetAsync("tea");

        var rehearsal = await CreateCopy(source: Embedded).RehearseAsync().SucceedsAsync();
        await CreateCopy(source: Embedded).FinishAsync().FailsAsync(CopyProblemKind.SiloRunning, "source");

        Assert.Contains("tea", Target["cart/ann"], StringComparison.Ordinal);
        Assert.DoesNotContain(rehearsal.Warnings, warning => warning.Contains("No silo runs", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Finish_DoozerdServesTheStore_ChecksItsClusterIdAndCountsOnlyTheApplicationsSilos()
    {
        await _silo.Cart("own").SetAsync("tea");
        await PoseAsDoozerdAsync();

        await CreateCopy(target: Describe("green")).FinishAsync().FailsAsync(CopyProblemKind.UnknownCluster, "ClusterId=green");
        await CreateCopy(source: Embedded).FinishAsync().FailsAsync(CopyProblemKind.UnknownCluster, "URI");
        await CreateCopy(target: Embedded).FinishAsync().FailsAsync(CopyProblemKind.TargetInUse);
        await AddStoppedSiloAsync();
        Overwrite = true;
        await CreateCopy(target: Embedded).FinishAsync().SucceedsAsync();
        await CreateCopy(source: Embedded).FinishAsync().SucceedsAsync();

        Assert.Equal(Source.States, Target.States);
    }

    private CopySide Describe(string clusterId) => CopySide.Embedded($"doozer:?ca={_address}", clusterId, silo => silo
        .AddDoozerGrainStorage("named")
        .ConfigureServices(services => services.ConfigureAll<DoozerGrainStorageOptions>(
            storage => storage.GrainStorageSerializer = MemoryDatabase.Serializer))
        .Configure<DoozerClientOptions>(client =>
        {
            client.RequestTimeout = TestTimes.Hang;
            client.SinglePort = true;
        }));

    // Only the role in its row distinguishes doozerd from an application's silo.
    private async Task PoseAsDoozerdAsync()
    {
        var address = _silo.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        await Wait.UntilAsync(
            async () =>
            {
                var table = await Register.ReadRowAsync(address, default);
                var (row, etag) = table.Members.Single();
                row.RoleName = "doozerd";
                return await Register.UpdateRowAsync(row, etag, table.Version.Next(), default);
            },
            "the role is changed");
    }

    private async Task AddStoppedSiloAsync()
    {
        var row = new MembershipEntry
        {
            SiloAddress = SiloAddress.New(IPAddress.Loopback, TestPorts.Take(), 1),
            SiloName = "stopped",
            HostName = "stopped",
            Status = SiloStatus.Dead,
            StartTime = DateTime.UtcNow,
            IAmAliveTime = DateTime.UtcNow,
        };
        await Wait.UntilAsync(
            async () => await Register.InsertRowAsync(row, (await Register.ReadAllAsync(default)).Version.Next(), default),
            "the row is added");
    }
}
