using System.Runtime.Serialization;
using System.Text;
using Newtonsoft.Json;

namespace Orleans.Doozer;

/// <summary>Represents a file: a key, its value and the revision that last wrote it.</summary>
/// <param name="Path">The key.</param>
/// <param name="Value">The value, which may be empty.</param>
/// <param name="Revision">The revision of the last change, which the writer can use as a fencing token.</param>
[GenerateSerializer, Immutable, SuppressReferenceTracking, Alias("doozer.Entry")]
public sealed record DoozerEntry(
    [property: Id(0)] string Path,
    [property: Id(1), JsonConverter(typeof(BytesConverter))] ReadOnlyMemory<byte> Value,
    [property: Id(2)] Revision Revision)
{
    /// <summary>Gets the value decoded as UTF-8.</summary>
    [IgnoreDataMember]
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>
    /// Gets the time of the last change by the store's clock (<see cref="IDoozer.GetTimeAsync"/>), or null if the change was made
    /// before the store recorded times.
    /// </summary>
    public DateTimeOffset? Time
    {
        get => StoreTime.FromMs(TimeMs);
        init => TimeMs = StoreTime.ToMs(value);
    }

    /// <summary>
    /// Gets the author of the last change: the name that the client declared (<c>DoozerClientOptions.Author</c>), or an identity
    /// that the node authenticated, such as <c>token:ci</c>. Null if none was given, and for the store's own changes.
    /// </summary>
    [Id(4)]
    public string? Author { get; init; }

    /// <summary>
    /// Gets the deadline of an expiring file by the store's clock, or null for a file that is persistent or bound to a lease. The
    /// file stays readable until the leader has deleted it.
    /// </summary>
    public DateTimeOffset? ExpiresAt
    {
        get => Expiry.FindTime(new(Lease));
        init => Lease = Expiry.At(value).Value;
    }

    /// <summary>Gets the value of the file's <see cref="LeaseId"/>, which may be a deadline.</summary>
    [Id(5)]
    internal long Lease { get; init; }

    [Id(3)]
    internal long TimeMs { get; init; }

    /// <summary>Compares the path, revision and value, which determine all other properties.</summary>
    public bool Equals(DoozerEntry? other) =>
        other is not null && Path == other.Path && Value.Equals(other.Value) && Revision == other.Revision;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Path, Value, Revision);
}

/// <summary>Contains one page of files (<see cref="IDoozer.ReadPageAsync"/>).</summary>
/// <param name="Entries">The files, in walking order.</param>
/// <param name="Revision">The store's revision at which the page was read. Later changes start at the next revision.</param>
/// <param name="HasMore">Whether more files match after the last one.</param>
[GenerateSerializer, Immutable, Alias("doozer.Page")]
public sealed record DoozerPage(
    [property: Id(0)] DoozerEntry[] Entries, [property: Id(1)] Revision Revision, [property: Id(2)] bool HasMore);

/// <summary>Contains the metadata of a path.</summary>
/// <param name="Revision">The file's revision, <see cref="Revision.Directory"/>, or <see cref="Revision.Missing"/>.</param>
/// <param name="Length">
/// The size of a file in bytes, the number of entries in a directory, or 0 if the path does not exist.
/// </param>
[GenerateSerializer, Immutable, Alias("doozer.Stat")]
public readonly record struct DoozerStat([property: Id(0)] Revision Revision, [property: Id(1)] int Length)
{
    /// <summary>Gets whether the path is a file.</summary>
    public bool IsFile => Revision.IsFile;

    /// <summary>Gets whether the path is a directory.</summary>
    public bool IsDirectory => Revision == Revision.Directory;

    /// <summary>Gets whether the path exists.</summary>
    public bool Exists => Revision != Revision.Missing;

    /// <summary>Gets the time of the file's last change (<see cref="DoozerEntry.Time"/>).</summary>
    public DateTimeOffset? Time
    {
        get => StoreTime.FromMs(TimeMs);
        init => TimeMs = StoreTime.ToMs(value);
    }

    /// <summary>Gets the author of the file's last change (<see cref="DoozerEntry.Author"/>).</summary>
    [Id(3)]
    public string? Author { get; init; }

    /// <summary>Gets the deadline of an expiring file (<see cref="DoozerEntry.ExpiresAt"/>).</summary>
    public DateTimeOffset? ExpiresAt
    {
        get => Expiry.FindTime(new(Lease));
        init => Lease = Expiry.At(value).Value;
    }

    /// <summary>Gets the value of the file's <see cref="LeaseId"/>, which may be a deadline.</summary>
    [Id(4)]
    internal long Lease { get; init; }

    [Id(2)]
    internal long TimeMs { get; init; }

    /// <summary>Compares the revision and length.</summary>
    public bool Equals(DoozerStat other) => Revision == other.Revision && Length == other.Length;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Revision, Length);
}

/// <summary>Specifies the kind of a change.</summary>
public enum DoozerEventKind
{
    /// <summary>A no-op (<c>Nop</c>) consumed a revision. Its path is <c>/</c>.</summary>
    Nop = 0,

    /// <summary>A file was created or overwritten.</summary>
    Set = 1,

    /// <summary>A file was deleted.</summary>
    Delete = 2,

    /// <summary>
    /// A purge has erased the change, which either deleted the file or precedes another change of it. The event has no value,
    /// and its path is the file's <see cref="PurgedPath.Hash"/>. Only <see cref="WatchOptions.IncludesPurged"/> delivers it.
    /// </summary>
    Purged = 3,

    /// <summary>
    /// The watch has delivered all changes through this revision. Its path is <c>/</c>. Only
    /// <see cref="WatchOptions.ProgressInterval"/> delivers it.
    /// </summary>
    Progress = 4,
}

/// <summary>Represents one change to one file.</summary>
/// <param name="Kind">The kind of change.</param>
/// <param name="Path">The file's path.</param>
/// <param name="Value">The value after the change; empty after a delete.</param>
/// <param name="Revision">The revision of the change. The changes of one transaction have consecutive revisions.</param>
/// <param name="Previous">The file before the change; null when it did not exist.</param>
[GenerateSerializer, Immutable, Alias("doozer.Event")]
public sealed record DoozerEvent(
    [property: Id(0)] DoozerEventKind Kind,
    [property: Id(1)] string Path,
    [property: Id(2), JsonConverter(typeof(BytesConverter))] ReadOnlyMemory<byte> Value,
    [property: Id(3)] Revision Revision,
    [property: Id(4)] DoozerEntry? Previous)
{
    /// <summary>Gets the value after the change, decoded as UTF-8.</summary>
    [IgnoreDataMember]
    public string Text => Encoding.UTF8.GetString(Value.Span);

    /// <summary>Gets the time of the change (<see cref="DoozerEntry.Time"/>).</summary>
    public DateTimeOffset? Time
    {
        get => StoreTime.FromMs(TimeMs);
        init => TimeMs = StoreTime.ToMs(value);
    }

    /// <summary>Gets the author of the change (<see cref="DoozerEntry.Author"/>).</summary>
    [Id(6)]
    public string? Author { get; init; }

    /// <summary>Gets the deadline that the change gave the file (<see cref="DoozerEntry.ExpiresAt"/>).</summary>
    public DateTimeOffset? ExpiresAt
    {
        get => Expiry.FindTime(new(Lease));
        init => Lease = Expiry.At(value).Value;
    }

    /// <summary>Gets the value of the file's <see cref="LeaseId"/>, which may be a deadline.</summary>
    [Id(7)]
    internal long Lease { get; init; }

    [Id(5)]
    internal long TimeMs { get; init; }

    /// <summary>
    /// Determines whether both are the same change. Time, author and deadline follow from the revision and are not compared.
    /// </summary>
    public bool Equals(DoozerEvent? other) =>
        other is not null && Kind == other.Kind && Path == other.Path && Value.Equals(other.Value)
        && Revision == other.Revision && Equals(Previous, other.Previous);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Kind, Path, Value, Revision, Previous);
}
