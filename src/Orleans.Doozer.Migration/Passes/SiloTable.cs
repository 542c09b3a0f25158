using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer;

/// <summary>A silo of the application, as its membership table describes it.</summary>
/// <param name="Address">The address, with the generation.</param>
/// <param name="Host">The machine.</param>
/// <param name="Status">The status in its row.</param>
/// <param name="Heartbeat">The time of its last known heartbeat, in UTC ticks.</param>
/// <param name="MayRun">Whether its row is neither dead nor days old.</param>
internal sealed record ListedSilo(string Address, string? Host, SiloStatus Status, long Heartbeat, bool MayRun)
{
    /// <summary>Gets the name of its program, if the table stores one.</summary>
    public string? Program { get; init; }

    public override string ToString() => $"{Address} on {Host}";
}

/// <summary>Reads which application silos one side has. It never writes to the membership table.</summary>
internal sealed class SiloTable(ProviderHost side, PassLog log, CancellationToken cancellationToken)
{
    // Orleans stores the name of a silo's program as its role.
    private const string ServerRole = "doozerd";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan StopTolerance = TimeSpan.FromSeconds(10);

    // A wrong time zone makes a fresh heartbeat look up to 26 hours old.
    private static readonly TimeSpan AbandonedAfter = TimeSpan.FromDays(2);

    private readonly ClusterMembershipOptions _options =
        side.Services.GetRequiredService<IOptions<ClusterMembershipOptions>>().Value;
    private IMembershipTable? _table;
    private bool _isDevelopment;

    private TimeSpan StaleAfter => _options.IAmAliveTablePublishTimeout * _options.NumMissedTableIAmAliveLimit;

    public Task<List<ListedSilo>> ReadAsync() => CopyException.RequireAsync<List<ListedSilo>>(
        $"read the membership table of the {side.Role}",
        side.Side.IsEmbedded ? ReadRegisterAsync : ReadTableAsync,
        cancellationToken);

    /// <summary>Waits until each row is dead, or has been watched for the stale period without a change, and returns them all. A
    /// heartbeat stops the pass.</summary>
    public async Task<List<ListedSilo>> WaitUntilStoppedAsync()
    {
        var timer = Stopwatch.StartNew();
        var watched = new Dictionary<string, (ListedSilo Silo, TimeSpan Since)>();

        // A silo may change its row while it stops, and be killed afterward.
        var limit = (side.Side.IsEmbedded ? StaleAfter : 2 * StaleAfter) + StopTolerance;
        while (true)
        {
            var readAt = timer.Elapsed;
            var silos = await ReadAsync().ConfigureAwait(false);
            var open = silos.FindAll(silo => silo.MayRun);
            open.ForEach(silo => Watch(watched, silo, timer.Elapsed));
            if (open.Find(silo => side.Side.IsEmbedded || readAt - watched[silo.Address].Since < StaleAfter) is not { } running)
            {
                return silos;
            }

            if (readAt > limit)
            {
                throw new CopyException(CopyProblemKind.SiloRunning, DescribeRunning(running));
            }

            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>Stops the pass if embedded silos would reject the directories that doozerd serves.</summary>
    public async Task RequireClusterIdAsync()
    {
        if (side.Side.EmbeddedClusterId is not { } wanted)
        {
            return;
        }

        var inspector = new ClusterInspector((DoozerClient)side.Services.GetRequiredService<IDoozer>());
        var found = await CopyException.RequireAsync(
            $"read the cluster ID of the {side.Role}", () => inspector.ReadClusterNameAsync(cancellationToken), cancellationToken)
            .ConfigureAwait(false);
        if (found != wanted)
        {
            throw new CopyException(
                CopyProblemKind.UnknownCluster,
                $"Nothing was copied, because doozerd has the cluster ID '{found}', and silos with '{wanted}' would reject "
                    + $"its data. Stop each doozerd, and start it on a new data directory with Orleans__ClusterId={wanted}.");
        }
    }

    /// <summary>Reports each silo that has run since an earlier read.</summary>
    public async Task CheckStillStoppedAsync(List<ListedSilo> earlier)
    {
        var known = earlier.ToDictionary(silo => silo.Address);
        var silos = await ReadAsync().ConfigureAwait(false);
        foreach (var silo in silos.Where(silo => HasRun(known.GetValueOrDefault(silo.Address), silo)))
        {
            log.Problem(
                CopyProblemKind.SiloRunning,
                $"The silo {silo} has run on the {side.Role} during the pass, and may have changed data. Stop it and anything "
                    + "that restarts it, and repeat the pass.");
        }
    }

    private void Watch(Dictionary<string, (ListedSilo Silo, TimeSpan Since)> watched, ListedSilo silo, TimeSpan now)
    {
        var before = watched.GetValueOrDefault(silo.Address).Silo;
        if (_isDevelopment || (silo.Status == SiloStatus.Active && silo.Heartbeat > before?.Heartbeat))
        {
            throw new CopyException(CopyProblemKind.SiloRunning, DescribeRunning(silo));
        }

        if (before is null)
        {
            log.Show($"Checking whether the silo {silo} of the {side.Role} still runs. If it was killed, this takes up to "
                + $"{StaleAfter.TotalSeconds:0} s.");
        }

        if (before is null || (!side.Side.IsEmbedded && before != silo))
        {
            watched[silo.Address] = (silo, now);
        }
    }

    // A silo whose row was stale may only have been paused. Only a running silo changes a row.
    private bool HasRun(ListedSilo? before, ListedSilo now)
    {
        if (before is null)
        {
            return true;
        }

        // Each register has received other heartbeats, and its store rejects a dead silo.
        return side.Side.IsEmbedded ? now.MayRun : before.Status != now.Status || before.Heartbeat != now.Heartbeat;
    }

    // The rows that describe Doozer's stores have no port.
    private static bool IsApplication(SiloAddress silo, string? role) => silo.Endpoint.Port != 0 && role != ServerRole;

    // Orleans' SQL, Azure and Redis providers throw these if no silo has created the cluster's table, which a pass must not do.
    private static bool MeansNoTable(Exception exception) => exception is ArgumentOutOfRangeException or KeyNotFoundException
        || exception.GetType().FullName == "Orleans.Clustering.Redis.RedisClusteringException";

    private string DescribeRunning(ListedSilo silo) => side.Role == CopyPass.Source
        ? $"Nothing was copied, because the silo {silo} still runs on the source. Stop it, and repeat the pass."
        : $"Nothing was copied, because the silo {silo} runs on the target. If the application has moved there, there is nothing "
            + "to do. Otherwise, stop the silo, and repeat the pass.";

    // One register may lack a silo's heartbeats, so no row is stale here. The store's nodes declare a killed silo dead.
    private async Task<List<ListedSilo>> ReadRegisterAsync()
    {
        // This waits for a cluster that is still starting, and explains a wrong address or secret.
        var client = (DoozerClient)side.Services.GetRequiredService<IDoozer>();
        await client.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
        var rows = await new ClusterInspector(client).ReadSilosAsync(cancellationToken).ConfigureAwait(false);
        return [..
            from row in rows
            where IsApplication(SiloAddress.FromParsableString(row.Silo), row.RoleName)
            let status = (SiloStatus)row.Status
            select new ListedSilo(row.Silo, row.HostName, status, row.IAmAliveTicks, MayRun: status != SiloStatus.Dead)
            {
                Program = row.RoleName,
            }];
    }

    private async Task<List<ListedSilo>> ReadTableAsync()
    {
        if (DevelopmentSilo.Find(side.Services) is { } primary)
        {
            if (!_isDevelopment)
            {
                log.Warn($"The {side.Role} uses localhost or development clustering, so the pass checks only the port {primary}. "
                    + "Run it on that silo's machine, and make sure yourself that all other silos have stopped.");
            }

            _isDevelopment = true;
            return [await DevelopmentSilo.ProbeAsync(primary, cancellationToken).ConfigureAwait(false)];
        }

        _table ??= await side.OpenAsync("the membership table", OpenTableAsync, cancellationToken).ConfigureAwait(false);
        MembershipTableData table;
        try
        {
            table = await _table.ReadAllAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (MeansNoTable(exception))
        {
            return [];
        }

        var abandonedBefore = (DateTime.UtcNow - AbandonedAfter).Ticks;
        return [..
            from row in table.Members.Select(member => member.Item1)
            where IsApplication(row.SiloAddress, role: null)
            let heartbeat = Math.Max(row.StartTime.Ticks, row.IAmAliveTime.Ticks)
            let mayRun = row.Status != SiloStatus.Dead && heartbeat >= abandonedBefore
            select new ListedSilo(row.SiloAddress.ToParsableString(), row.HostName, row.Status, heartbeat, mayRun)
            {
                Program = row.RoleName,
            }];
    }

    private async Task<IMembershipTable> OpenTableAsync(CancellationToken token)
    {
        var table = side.Services.GetRequiredService<IMembershipTable>();

        // Doozer's table would only wait here, whereas its read explains why the cluster is unreachable.
        if (table is not StoreMembershipTable)
        {
            await table.InitializeMembershipTableAsync(tryInitTableVersion: false, token).ConfigureAwait(false);
        }

        return table;
    }
}
