using System.Collections.Immutable;
using Newtonsoft.Json;

namespace Orleans.Doozer;

/// <summary>Contains all files that match a glob, as of one revision.</summary>
/// <param name="Revision">The revision.</param>
/// <param name="Files">The files by their paths, in byte order.</param>
/// <param name="Changes">The changes since the previous state, or since an empty state if this is the first one.</param>
[GenerateSerializer(IncludePrimaryConstructorParameters = false), Immutable, Alias("doozer.State")]
public sealed record DoozerState(
    [property: Id(0)] Revision Revision, ImmutableSortedDictionary<string, DoozerEntry> Files, IReadOnlyList<DoozerEvent> Changes)
{
    // JSON does not record a dictionary's comparer, so a deserialized one would be ordered by culture.
    [Id(1)]
    private readonly ImmutableSortedDictionary<string, DoozerEntry> _files = Files?.WithComparers(StringComparer.Ordinal)!;

    [Id(2)]
    private readonly IReadOnlyList<DoozerEvent> _changes = SerializableList.From(Changes);

    /// <summary>Gets the files by their paths, in byte order.</summary>
    [JsonProperty(IsReference = false, TypeNameHandling = TypeNameHandling.None)]
    public ImmutableSortedDictionary<string, DoozerEntry> Files
    {
        get => _files;
        init => _files = value?.WithComparers(StringComparer.Ordinal)!;
    }

    /// <summary>Gets the changes since the previous state, or since an empty state if this is the first one.</summary>
    public IReadOnlyList<DoozerEvent> Changes
    {
        get => _changes;
        init => _changes = SerializableList.From(value);
    }

    internal static DoozerState Empty { get; } =
        new(Revision.Missing, ImmutableSortedDictionary.Create<string, DoozerEntry>(StringComparer.Ordinal), []);

    internal DoozerState Apply(IReadOnlyList<DoozerEvent> changes)
    {
        var files = Files.ToBuilder();
        foreach (var change in changes)
        {
            if (change.Kind == DoozerEventKind.Set)
            {
                files[change.Path] = new DoozerEntry(change.Path, change.Value, change.Revision)
                {
                    TimeMs = change.TimeMs,
                    Author = change.Author,
                    Lease = change.Lease,
                };
            }
            else
            {
                files.Remove(change.Path);
            }
        }

        return new(changes[^1].Revision, files.ToImmutable(), changes);
    }

    /// <summary>
    /// Returns the state for files that were reread, with the differences from this state as its changes. Several changes to one
    /// file appear as one. Values are compared too, because a newly bootstrapped store may reuse revisions.
    /// </summary>
    internal DoozerState ReplaceWith(Revision revision, IReadOnlyList<DoozerEntry> files)
    {
        var now = files.ToImmutableSortedDictionary(file => file.Path, file => file, StringComparer.Ordinal);
        var gone = Files.Values.Where(file => !now.ContainsKey(file.Path))
            .Select(file => new DoozerEvent(DoozerEventKind.Delete, file.Path, default, revision, file));
        var changed = files
            .Where(file => Files.GetValueOrDefault(file.Path) is not { } old
                || old.Revision != file.Revision
                || !old.Value.Span.SequenceEqual(file.Value.Span))
            .Select(file => new DoozerEvent(
                DoozerEventKind.Set, file.Path, file.Value, file.Revision, Files.GetValueOrDefault(file.Path))
            {
                TimeMs = file.TimeMs,
                Author = file.Author,
                Lease = file.Lease,
            });
        return new(revision, now, [.. gone, .. changed]);
    }
}
