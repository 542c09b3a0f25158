using System.Diagnostics;
using System.Globalization;
using System.Text;
using System.Text.Json;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer;

/// <summary>Stores an Orleans application's membership table in a Doozer cluster. Each change is one transaction.</summary>
/// <remarks>Only the table of a silo has a <paramref name="monitor"/>.</remarks>
internal sealed class StoreMembershipTable(IDoozer doozer, IOptions<ClusterOptions> cluster, MembershipMonitor? monitor = null)
    : IMembershipTable
{
    // This matches how long a starting silo waits for other silos.
    private static readonly TimeSpan StartupTimeout = TimeSpan.FromMinutes(5);
    private readonly MembershipFiles _files = new(cluster.Value.ClusterId);

    // The first write creates the table, so this only waits for the cluster, which may still be starting. An exception here would
    // stop the silo. The client logs the wait.
    public async Task InitializeMembershipTableAsync(bool tryInitTableVersion, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        var start = Stopwatch.StartNew();
        while (true)
        {
            try
            {
                await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
                return;
            }
            catch (DoozerUnavailableException) when (start.Elapsed < StartupTimeout)
            {
                // The request has already waited for its full timeout, so the retry needs no delay.
            }
        }
    }

    public Task<MembershipTableData> ReadAllAsync(CancellationToken cancellationToken) => ReadAsync(null, cancellationToken);

    public Task<MembershipTableData> ReadRowAsync(SiloAddress key, CancellationToken cancellationToken) =>
        ReadAsync(key, cancellationToken);

    public Task<bool> InsertRowAsync(MembershipEntry entry, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WriteAsync(entry, Revision.Missing, tableVersion, cancellationToken);

    public Task<bool> UpdateRowAsync(
        MembershipEntry entry, string etag, TableVersion tableVersion, CancellationToken cancellationToken) =>
        WriteAsync(entry, MembershipFiles.ParseEtag(etag), tableVersion, cancellationToken);

    public async Task UpdateIAmAliveAsync(MembershipEntry entry, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        var known = monitor?.GetKnownVersion();
        var written = await doozer.If(_files.Silo(entry.SiloAddress)).Exists()
            .Set(_files.Alive(entry.SiloAddress), Encoding.UTF8.GetBytes(MembershipFiles.FormatTime(entry.IAmAliveTime)))
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        if (!written.Succeeded)
        {
            monitor?.ReportMissingRow(known, entry.SiloAddress);
        }
    }

    public async Task CleanupDefunctSiloEntriesAsync(DateTimeOffset beforeDate, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        var table = await ReadAllAsync(cancellationToken).ConfigureAwait(false);
        foreach (var (entry, etag) in table.Members)
        {
            var votes = entry.SuspectTimes?.Select(vote => vote.Item2) ?? [];
            var last = votes.Append(entry.StartTime).Append(entry.IAmAliveTime).Max();
            if (entry.Status == SiloStatus.Dead && last < beforeDate.UtcDateTime)
            {
                var silo = _files.Silo(entry.SiloAddress);
                await doozer.If(silo).IsAt(MembershipFiles.ParseEtag(etag))
                    .Delete(silo).Delete(_files.Alive(entry.SiloAddress))
                    .CommitAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    public async Task DeleteMembershipTableEntriesAsync(string clusterId, CancellationToken cancellationToken)
    {
        var glob = new MembershipFiles(clusterId).Root + "/**";
        await foreach (var file in doozer.WalkAsync(glob, cancellationToken: cancellationToken).ConfigureAwait(false))
        {
            await doozer.DeleteAsync(file.Path, Revision.Clobber, cancellationToken).ConfigureAwait(false);
        }
    }

    // The members without a cancellation token are obsolete but abstract in Orleans 10.4.2, and its membership manager still
    // calls some of them.
#pragma warning disable CS0618
    Task IMembershipTable.InitializeMembershipTable(bool tryInitTableVersion) =>
        InitializeMembershipTableAsync(tryInitTableVersion, default);
    Task IMembershipTable.DeleteMembershipTableEntries(string clusterId) => DeleteMembershipTableEntriesAsync(clusterId, default);
    Task IMembershipTable.CleanupDefunctSiloEntries(DateTimeOffset beforeDate) =>
        CleanupDefunctSiloEntriesAsync(beforeDate, default);
    Task<MembershipTableData> IMembershipTable.ReadRow(SiloAddress key) => ReadRowAsync(key, default);
    Task<MembershipTableData> IMembershipTable.ReadAll() => ReadAllAsync(default);
    Task<bool> IMembershipTable.InsertRow(MembershipEntry entry, TableVersion tableVersion) =>
        InsertRowAsync(entry, tableVersion, default);
    Task<bool> IMembershipTable.UpdateRow(MembershipEntry entry, string etag, TableVersion tableVersion) =>
        UpdateRowAsync(entry, etag, tableVersion, default);
    Task IMembershipTable.UpdateIAmAlive(MembershipEntry entry) => UpdateIAmAliveAsync(entry, default);
#pragma warning restore CS0618

    private async Task<MembershipTableData> ReadAsync(SiloAddress? only, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        var known = monitor?.GetKnownVersion();
        var files = new List<DoozerEntry>();
        var glob = _files.Root + "/**";
        await foreach (var file in doozer.WalkAsync(glob, DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false))
        {
            files.Add(file);
        }

        var table = _files.Read(files, only);
        monitor?.Check(known, table.Version.Version, files);
        return table;
    }

    private async Task<bool> WriteAsync(
        MembershipEntry entry, Revision expected, TableVersion next, CancellationToken cancellationToken)
    {
        BackgroundWork.Enter();
        var version = next.Version;
        if (expected == Revision.Missing)
        {
            // All silos join again after a restore or a recovery.
            var revision = await doozer.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            version = Math.Max(version, MembershipVersions.LowestAt(revision.Value));
        }

        var silo = _files.Silo(entry.SiloAddress);
        var written = await doozer.If(_files.Version).IsAt(MembershipFiles.ParseEtag(next.VersionEtag)).If(silo).IsAt(expected)
            .Set(silo, JsonSerializer.SerializeToUtf8Bytes(SiloRecord.Of(entry), SiloRecordJson.Default.SiloRecord))
            .Set(_files.Version, Encoding.UTF8.GetBytes(version.ToString(CultureInfo.InvariantCulture)))
            .CommitAsync(cancellationToken).ConfigureAwait(false);
        if (written.Succeeded)
        {
            monitor?.RecordWrite(entry, version);
        }

        return written.Succeeded;
    }
}
