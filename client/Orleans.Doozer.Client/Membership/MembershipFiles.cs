using System.Globalization;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Defines the layout of a membership table under <c>/orleans/CLUSTER</c>: a <c>version</c> file, and for each silo one file for
/// its row and one for its last heartbeat. A file's revision is its ETag.
/// </summary>
internal sealed class MembershipFiles(string clusterId)
{
    public string Root { get; } = DoozerPath.Combine(OrleansFiles.Membership, DoozerPath.Escape(clusterId));

    public string Version => Root + "/version";

    public string Silo(SiloAddress silo) => $"{Root}/silo/{NameOf(silo)}";

    public string Alive(SiloAddress silo) => $"{Root}/alive/{NameOf(silo)}";

    /// <summary>Builds the table from its files.</summary>
    public MembershipTableData Read(IEnumerable<DoozerEntry> files, SiloAddress? only = null)
    {
        var byPath = files.ToDictionary(file => file.Path, StringComparer.Ordinal);
        var rows = byPath.Values.Where(file => file.Path.StartsWith(Root + "/silo/", StringComparison.Ordinal)).Select(file =>
        {
            var entry = JsonSerializer.Deserialize(file.Value.Span, SiloRecordJson.Default.SiloRecord)!.ToEntry();
            if (byPath.GetValueOrDefault(Alive(entry.SiloAddress)) is { } alive)
            {
                entry.IAmAliveTime = ParseTime(alive.Text);
            }

            return Tuple.Create(entry, file.Revision.ToString());
        });
        var version = byPath.GetValueOrDefault(Version);
        return new(
            rows.Where(row => only is null || row.Item1.SiloAddress.Equals(only)).ToList(),
            new TableVersion(
                version is null ? 0 : int.Parse(version.Text, CultureInfo.InvariantCulture),
                (version?.Revision ?? Revision.Missing).ToString()));
    }

    public static string FormatTime(DateTime time) => time.Ticks.ToString(CultureInfo.InvariantCulture);

    public static DateTime ParseTime(string text) => new(long.Parse(text, CultureInfo.InvariantCulture), DateTimeKind.Utc);

    public static Revision ParseEtag(string etag) => new(long.Parse(etag, CultureInfo.InvariantCulture));

    private static string NameOf(SiloAddress silo) => DoozerPath.Escape(silo.ToParsableString());
}

/// <summary>The stored form of a membership table row.</summary>
internal sealed record SiloRecord(
    string Silo, SiloStatus Status, string? SiloName, string? HostName, string? RoleName, int ProxyPort, int UpdateZone,
    int FaultZone, DateTime StartTime, DateTime IAmAliveTime, IReadOnlyList<SiloVote>? Suspects)
{
    public static SiloRecord Of(MembershipEntry entry) => new(
        entry.SiloAddress.ToParsableString(), entry.Status, entry.SiloName, entry.HostName, entry.RoleName, entry.ProxyPort,
        entry.UpdateZone, entry.FaultZone, entry.StartTime, entry.IAmAliveTime,
        entry.SuspectTimes?.Select(vote => new SiloVote(vote.Item1.ToParsableString(), vote.Item2)).ToList());

    public MembershipEntry ToEntry() => new()
    {
        SiloAddress = SiloAddress.FromParsableString(Silo),
        Status = Status,
        SiloName = SiloName!,
        HostName = HostName!,
        RoleName = RoleName,
        ProxyPort = ProxyPort,
        UpdateZone = UpdateZone,
        FaultZone = FaultZone,
        StartTime = StartTime,
        IAmAliveTime = IAmAliveTime,
        SuspectTimes = Suspects?.Select(vote => Tuple.Create(SiloAddress.FromParsableString(vote.Silo), vote.Time)).ToList(),
    };
}

internal sealed record SiloVote(string Silo, DateTime Time);

[JsonSourceGenerationOptions(UseStringEnumConverter = true)]
[JsonSerializable(typeof(SiloRecord))]
internal sealed partial class SiloRecordJson : JsonSerializerContext;
