using System.Collections.Immutable;
using System.Globalization;

namespace Orleans.Doozer.Clustering;

/// <summary>
/// Implements Orleans' membership contract as pure functions of the register's value. Each change returns null on a conflict, or
/// if there is nothing to change.
/// </summary>
internal static class MembershipRows
{
    private const int Joining = (int)SiloStatus.Joining;
    private const int Dead = (int)SiloStatus.Dead;

    /// <summary>
    /// Inserts a row. If <paramref name="next"/> is null, the table version is not checked. If the row belongs to the node
    /// <paramref name="replaces"/>, that node's earlier generations are marked as dead.
    /// </summary>
    public static RegisterState? Insert(RegisterState state, MembershipEntry entry, TableVersion? next, string? replaces)
    {
        var key = entry.SiloAddress.ToParsableString();
        if ((next is not null && state.TableEtag != next.VersionEtag) || state.Rows.ContainsKey(key))
        {
            return null;
        }

        var etag = Etag(state);
        var inserted = state with { Rows = state.Rows.Add(key, ToRow(entry, etag)) };

        // A restart proves that the node's earlier generations have exited, so they are marked dead in the same table version.
        var cleaned = replaces is not null && entry.SiloName == replaces
            ? MarkPredecessorsDead(inserted, replaces, entry.SiloAddress)
            : null;
        return cleaned ?? IncrementVersion(inserted, etag);
    }

    public static RegisterState? Update(RegisterState state, MembershipEntry entry, string rowEtag, TableVersion next)
    {
        var key = entry.SiloAddress.ToParsableString();
        if (state.TableEtag != next.VersionEtag || !state.Rows.TryGetValue(key, out var row) || row.Etag != rowEtag)
        {
            return null;
        }

        var etag = Etag(state);
        return IncrementVersion(state with { Rows = state.Rows.SetItem(key, ToRow(entry, etag)) }, etag);
    }

    /// <summary>Returns whether a starting silo must let another joining silo become active first. A silo without a row yields to
    /// all of them; silos that have inserted their rows take turns by address.</summary>
    public static bool MustYieldToJoiningSilo(RegisterState state, SiloAddress joining)
    {
        var key = joining.ToParsableString();
        var others = state.Rows.Values.Where(row => row.Status == Joining && row.Silo != key);
        return state.Rows.TryGetValue(key, out var own)
            ? own.Status == Joining && others.Any(row => string.CompareOrdinal(row.Silo, key) < 0)
            : others.Any();
    }

    /// <summary>Records a silo's shutdown status, regardless of concurrent changes.</summary>
    public static RegisterState? Leave(RegisterState state, MembershipEntry entry)
    {
        var (key, etag) = (entry.SiloAddress.ToParsableString(), Etag(state));
        return state.Rows.TryGetValue(key, out var row) && row.Status < (int)entry.Status
            ? IncrementVersion(state with { Rows = state.Rows.SetItem(key, row with { Status = (int)entry.Status, Etag = etag }) }, etag)
            : null;
    }

    /// <summary>Marks the earlier generations of the node that is about to start as dead.</summary>
    public static RegisterState? MarkPredecessorsDead(RegisterState state, string siloName, SiloAddress starting)
    {
        var predecessors = state.Rows.Values.Where(row => row.SiloName == siloName && row.Status != Dead
            && SiloAddress.FromParsableString(row.Silo).Generation < starting.Generation);
        return MarkDead(state, predecessors);
    }

    /// <summary>Marks the given rows as dead, except those that have changed since they were read.</summary>
    public static RegisterState? MarkDead(RegisterState state, IEnumerable<MembershipRow> found)
    {
        var etag = Etag(state);
        var rows = state.Rows;
        foreach (var row in found)
        {
            if (rows.TryGetValue(row.Silo, out var current) && current.Etag == row.Etag && current.Status != Dead)
            {
                rows = rows.SetItem(row.Silo, current with { Status = Dead, Etag = etag });
            }
        }

        return ReferenceEquals(rows, state.Rows) ? null : IncrementVersion(state with { Rows = rows }, etag);
    }

    public static RegisterState? Cleanup(
        RegisterState state, IReadOnlyDictionary<string, long> alive, DateTimeOffset before)
    {
        // A silo in any other state may still be running, and must be able to read that it was declared dead.
        var defunct = state.Rows.Values
            .Where(row => row.Status == Dead && LastHeartbeat(row, alive) < before.UtcTicks)
            .Select(row => row.Silo)
            .ToList();
        return defunct.Count == 0 ? null : IncrementVersion(state with { Rows = state.Rows.RemoveRange(defunct) }, Etag(state));
    }

    public static RegisterState? Clear(RegisterState state) =>
        state.Rows.IsEmpty ? null : IncrementVersion(state with { Rows = state.Rows.Clear() }, Etag(state));

    public static MembershipTableData ToTable(RegisterState state, IReadOnlyDictionary<string, long> alive, SiloAddress? only)
    {
        var key = only?.ToParsableString();
        var rows = state.Rows.Values
            .Where(row => key is null || row.Silo == key)
            .Select(row => Tuple.Create(ToEntry(row, alive), row.Etag))
            .ToList();
        return new MembershipTableData(rows, new TableVersion(state.TableVersion, state.TableEtag));
    }

    public static long LastHeartbeat(MembershipRow row, IReadOnlyDictionary<string, long> alive)
    {
        var last = Math.Max(Math.Max(row.StartTicks, row.IAmAliveTicks), alive.GetValueOrDefault(row.Silo));
        return row.Suspects is { Length: > 0 } votes && row.Status == Dead ? Math.Max(last, votes.Max(vote => vote.Ticks)) : last;
    }

    // The tag is unique within this register, because each decided value has a unique number.
    private static string Etag(RegisterState state) => (state.Number + 1).ToString(CultureInfo.InvariantCulture);

    // A faulty member can push the version to its maximum. It then wraps to zero, and running silos ignore table updates until
    // they are restarted.
    private static RegisterState IncrementVersion(RegisterState state, string etag) =>
        state with { TableVersion = state.TableVersion == int.MaxValue ? 0 : state.TableVersion + 1, TableEtag = etag };

    private static MembershipRow ToRow(MembershipEntry entry, string etag) => new(
        entry.SiloAddress.ToParsableString(), etag, (int)entry.Status, entry.SiloName, entry.HostName, entry.RoleName,
        entry.ProxyPort, entry.UpdateZone, entry.FaultZone, entry.StartTime.Ticks, entry.IAmAliveTime.Ticks,
        entry.SuspectTimes is { } votes
            ? [.. votes.Select(vote => new SiloTime(vote.Item1.ToParsableString(), vote.Item2.Ticks))]
            : null);

    private static MembershipEntry ToEntry(MembershipRow row, IReadOnlyDictionary<string, long> alive) => new()
    {
        SiloAddress = SiloAddress.FromParsableString(row.Silo),
        Status = (SiloStatus)row.Status,
        SiloName = row.SiloName!,
        HostName = row.HostName!,
        RoleName = row.RoleName,
        ProxyPort = row.ProxyPort,
        UpdateZone = row.UpdateZone,
        FaultZone = row.FaultZone,
        StartTime = new DateTime(row.StartTicks, DateTimeKind.Utc),
        IAmAliveTime = new DateTime(Math.Max(row.IAmAliveTicks, alive.GetValueOrDefault(row.Silo)), DateTimeKind.Utc),
        SuspectTimes = row.Suspects is { } votes
            ? [.. votes.Select(vote =>
                Tuple.Create(SiloAddress.FromParsableString(vote.Silo), new DateTime(vote.Ticks, DateTimeKind.Utc)))]
            : null,
    };
}
