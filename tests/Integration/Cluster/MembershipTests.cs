using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer.Integration.Tests;

public interface IGreeter : IGrainWithStringKey
{
    Task<string> Greet();
}

public sealed class Greeter : Grain, IGreeter
{
    public Task<string> Greet() => Task.FromResult("hello " + this.GetPrimaryKeyString());
}

/// <summary>Tests the Orleans membership table contract, and an application that uses this table.</summary>
[Trait(Tier.Name, Tier.Ci)]
public abstract class MembershipTests(SharedCluster shared)
{
    private readonly string _cluster = SharedCluster.NewDirectory();
    private int _generation;

    [Fact]
    public async Task Rows_WrittenWithAStaleVersionOrEtag_AreRefused()
    {
        var table = Table();
        var empty = await table.ReadAllAsync(default);
        Assert.Equal((0, 0), (empty.Members.Count, empty.Version.Version));
        var entry = Entry();
        Assert.True(await table.InsertRowAsync(entry, empty.Version.Next(), default));
        Assert.False(await table.InsertRowAsync(Entry(), empty.Version.Next(), default));

        var one = await table.ReadRowAsync(entry.SiloAddress, default);
        Assert.Equal(1, one.Version.Version);
        Assert.Equal(entry.ToFullString(), Assert.Single(one.Members).Item1.ToFullString());
        Assert.False(await table.InsertRowAsync(entry, one.Version.Next(), default));
        entry.AddOrUpdateSuspector(Address(), DateTime.UtcNow, 3);
        Assert.True(await table.UpdateRowAsync(entry, one.Members[0].Item2, one.Version.Next(), default));
        var two = await table.ReadAllAsync(default);
        Assert.False(await table.UpdateRowAsync(entry, one.Members[0].Item2, two.Version.Next(), default));
        Assert.Equal(entry.ToFullString(), Assert.Single(two.Members).Item1.ToFullString());
    }

    [Fact]
    public async Task Cleanup_OldRows_DeletesOnlyDeadOnesWithoutARecentHeartbeatOrVote()
    {
        var table = Table();
        MembershipEntry[] entries =
        [
            Entry(SiloStatus.Dead), Entry(SiloStatus.Dead), Entry(SiloStatus.Dead), Entry(SiloStatus.Active),
            Entry(SiloStatus.Joining), Entry(SiloStatus.ShuttingDown), Entry(SiloStatus.Stopping),
        ];
        entries[2].SuspectTimes = [Tuple.Create(Address(), DateTime.UtcNow)];
        foreach (var entry in entries)
        {
            entry.StartTime = entry.IAmAliveTime = DateTime.UtcNow.AddDays(-9);
            Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(default)).Version.Next(), default));
        }

        var before = await table.ReadAllAsync(default);
        entries[1].IAmAliveTime = DateTime.UtcNow;
        await table.UpdateIAmAliveAsync(
            new() { SiloAddress = entries[1].SiloAddress, IAmAliveTime = entries[1].IAmAliveTime }, default);
        var after = await table.ReadAllAsync(default);
        Assert.Equal(before.Version, after.Version);
        Assert.Equal(before.TryGet(entries[1].SiloAddress)!.Item2, after.TryGet(entries[1].SiloAddress)!.Item2);
        Assert.Equal(entries[1].ToFullString(), after.TryGet(entries[1].SiloAddress)!.Item1.ToFullString());

        await table.CleanupDefunctSiloEntriesAsync(DateTimeOffset.UtcNow.AddDays(-1), default);

        var left = (await table.ReadAllAsync(default)).Members.Select(row => row.Item1.SiloAddress);
        Assert.Equal(entries.Skip(1).Select(entry => entry.SiloAddress).Order(), left.Order());
        await table.DeleteMembershipTableEntriesAsync(_cluster, default);
        Assert.Empty((await table.ReadAllAsync(default)).Members);
    }

    [Fact]
    public async Task Rows_WrittenByManyAtOnce_AreInsertedOnceAndLoseNoUpdate()
    {
        const int Writers = 20;
        var table = Table();
        var entry = Entry();
        var next = (await table.ReadAllAsync(default)).Version.Next();

        Assert.Single(
            await Task.WhenAll(Enumerable.Range(0, Writers).Select(_ => table.InsertRowAsync(entry, next, default))), won => won);
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(async _ =>
        {
            MembershipTableData read;
            do
            {
                read = await table.ReadAllAsync(default);
            }
            while (!await table.UpdateRowAsync(entry, read.Members[0].Item2, read.Version.Next(), default));
        })).WaitAsync(TestTimes.Hang);

        Assert.Equal(1 + Writers, (await table.ReadAllAsync(default)).Version.Version);
    }

    [Fact]
    public async Task Gateways_OfSilosInEveryState_AreThoseOfActiveOnesThatHaveOne()
    {
        var table = Table();
        MembershipEntry[] entries = [Entry(), Entry(SiloStatus.Active), Entry(SiloStatus.Active), Entry(SiloStatus.Dead)];
        entries[1].ProxyPort = 0;
        foreach (var entry in entries)
        {
            Assert.True(await table.InsertRowAsync(entry, (await table.ReadAllAsync(default)).Version.Next(), default));
        }

        var silo = entries[2].SiloAddress;
        Assert.Equal(
            SiloAddress.New(silo.Endpoint.Address, entries[2].ProxyPort, silo.Generation).ToGatewayUri(),
            Assert.Single(await new StoreGateways(table).GetGateways()));
    }

    [Fact]
    public async Task Application_ClusteredByTheStore_ServesItsClientsAndKeepsItsServiceId()
    {
        var ports = TestPorts.Take(4);
        using var first = Silo(ports[0], ports[1]);
        using var second = Silo(ports[2], ports[3]);
        await first.StartAsync();
        await second.StartAsync();
        var builder = Builder();
        builder.UseOrleansClient(client => UseStore(client.Services));
        using var client = builder.Build();
        await client.StartAsync();

        for (var i = 0; i < 10; i++)
        {
            Assert.Equal(
                $"hello {i}", await client.Services.GetRequiredService<IGrainFactory>().GetGrain<IGreeter>($"{i}").Greet());
        }

        Assert.Equal(2, (await Table().ReadAllAsync(default)).Members.Count(row => row.Item1.Status == SiloStatus.Active));
        Assert.Equal("shop", second.Services.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId);
        await Task.WhenAll(client.StopAsync(), second.StopAsync());
        await first.StopAsync();
    }

    [Theory]
    [InlineData(true, "no longer has this silo's row")]
    [InlineData(false, "went back from version 2 to 1")]
    public async Task Silo_TableIsDeletedOrOlder_ReportsAFatalError(bool isDeleted, string reason)
    {
        var ports = TestPorts.Take(2);
        var errors = new FatalErrors();
        using var silo = Silo(ports[0], ports[1], errors);
        await silo.StartAsync();

        if (isDeleted)
        {
            await Table().DeleteMembershipTableEntriesAsync(_cluster, default);
        }
        else
        {
            await shared.Client.SetAsync(new MembershipFiles(_cluster).Version, "1", Revision.Clobber);
        }

        Assert.Contains(reason, await errors.First.Task.WaitAsync(TestTimes.Hang), StringComparison.Ordinal);
        await silo.StopAsync();
    }

    [Fact]
    public async Task Heartbeat_OwnRowIsGone_ReportsAFatalError()
    {
        var ports = TestPorts.Take(2);
        var errors = new FatalErrors();
        using var silo = Silo(ports[0], ports[1], errors);
        await silo.StartAsync();
        var address = silo.Services.GetRequiredService<ILocalSiloDetails>().SiloAddress;
        await shared.Client.DeleteAsync(new MembershipFiles(_cluster).Silo(address), Revision.Clobber);

        await silo.Services.GetRequiredService<IMembershipTable>().UpdateIAmAliveAsync(new() { SiloAddress = address }, default);

        Assert.Contains("row", await errors.First.Task.WaitAsync(TestTimes.Hang), StringComparison.Ordinal);
        await silo.StopAsync();
    }

    private static HostApplicationBuilder Builder()
    {
        var builder = Host.CreateApplicationBuilder();
        builder.Logging.ClearProviders();
        return builder;
    }

    private IHost Silo(int silo, int gateway, IFatalErrorHandler? errors = null)
    {
        var builder = Builder();
        builder.UseOrleans(orleans => UseStore(orleans.ConfigureEndpoints(IPAddress.Loopback, silo, gateway).Services));
        if (errors is not null)
        {
            builder.Services.AddSingleton(errors);
        }

        return builder.Build();
    }

    private void UseStore(IServiceCollection services)
    {
        // This replaces the provider's own connection, because the nodes run in this process.
        services.AddSingleton<IDoozer>(shared.NewClient());
        services.AddDoozerMembership(UnreachableCluster.Uri);
        services.Configure<ClusterOptions>(cluster => (cluster.ClusterId, cluster.ServiceId) = (_cluster, "shop"));
    }

    private StoreMembershipTable Table() => new(shared.Client, Options.Create(new ClusterOptions { ClusterId = _cluster }));

    private SiloAddress Address() => SiloAddress.New(IPAddress.Loopback, 1, ++_generation);

    private MembershipEntry Entry(SiloStatus status = SiloStatus.Joining) => new()
    {
        SiloAddress = Address(),
        Status = status,
        SiloName = "silo",
        HostName = "host",
        ProxyPort = 3,
        StartTime = DateTime.UtcNow,
        IAmAliveTime = DateTime.UtcNow,
    };

    private sealed class FatalErrors : IFatalErrorHandler
    {
        public TaskCompletionSource<string?> First { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsUnexpected(Exception exception) => true;

        public void OnFatalException(object? sender = null, string? context = null, Exception? exception = null) =>
            First.TrySetResult(context);
    }
}

public sealed class MembershipTestsOverOrleans(OverOrleans shared) : MembershipTests(shared), IClassFixture<OverOrleans>;

public sealed class MembershipTestsOverTcp(OverTcp shared) : MembershipTests(shared), IClassFixture<OverTcp>;
