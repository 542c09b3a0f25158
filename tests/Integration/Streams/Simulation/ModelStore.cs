using Tree = System.Collections.Immutable.ImmutableSortedDictionary<string, Orleans.Doozer.DoozerEntry>;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A store whose replicas have any prefix of its log, and which can be restored from a backup.</summary>
internal sealed class ModelStore(Random random)
{
    private const int MaxLag = 20;
    private const int PageBytes = 1 << 20;

    private readonly List<(long Revision, Tree Files)> _states = [(1, Tree.Empty.WithComparers(StringComparer.Ordinal))];
    private readonly List<DoozerEvent> _changes = [];

    public long Revision => _states[^1].Revision;

    public Tree Files => _states[^1].Files;

    public IEnumerable<DoozerEntry> Queued => QueuedIn(Files);

    public IEnumerable<DoozerEntry> Failed => Files.Values.Except(Queued);

    public void Append(DoozerEntry file) => Apply(new DoozerWrite(WriteKind.Set, file.Path, file.Value));

    /// <summary>Gets the revision at which the history starts. A watch from an older one fails as too late.</summary>
    public long OldestRevision => _states[0].Revision;

    /// <summary>Returns what a watch of the queue receives after a revision.</summary>
    public List<DoozerEvent> Watch(Revision after) =>
        _changes.FindAll(change => change.Revision > after && change.Path.StartsWith(Batches.Queue, StringComparison.Ordinal));

    public Revision Apply(params DoozerWrite[] writes)
    {
        var (revision, files) = _states[^1];
        foreach (var write in writes)
        {
            revision++;
            var kind = write.Kind == WriteKind.Delete ? DoozerEventKind.Delete : DoozerEventKind.Set;
            _changes.Add(new(kind, write.Path, write.Value, new(revision), Previous: null));
            files = write.Kind == WriteKind.Delete
                ? files.Remove(write.Path)
                : files.SetItem(write.Path, new(write.Path, write.Value, new(revision)));
        }

        _states.Add((revision, files));
        return new(revision);
    }

    /// <summary>Replaces all replicas. As in the product, the revisions continue above all earlier ones.</summary>
    public void Restore(Tree backup)
    {
        var revision = Revision + 1000;
        _states.Clear();
        _changes.Clear();
        _states.Add((revision, backup));
    }

    public DoozerPage Read(PageRequest request, int limit)
    {
        var least = request.Read.Consistency == ReadConsistency.Linearizable ? Revision : request.Read.Revision.Value;
        var eligible = _states.TakeLast(MaxLag).Where(state => state.Revision >= least).ToList();
        var (revision, files) = eligible[random.Next(eligible.Count)];
        var page = new List<DoozerEntry>();
        var bytes = 0;
        foreach (var file in QueuedIn(files).Where(file => string.CompareOrdinal(file.Path, request.After) > 0))
        {
            if (page.Count == limit || bytes > PageBytes)
            {
                return new([.. page], new(revision), HasMore: true);
            }

            page.Add(file);
            bytes += file.Value.Length;
        }

        return new([.. page], new(revision), HasMore: false);
    }

    private static IEnumerable<DoozerEntry> QueuedIn(Tree files) =>
        files.Values.Where(file => file.Path.StartsWith(Batches.Queue, StringComparison.Ordinal));
}
