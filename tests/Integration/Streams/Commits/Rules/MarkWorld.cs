using System.Text;

namespace Orleans.Doozer.Streaming.Tests;

public enum MarkBug
{
    None,
    CommitIgnoresTheBatch,
    CommitIgnoresTheMarks,
    CleanupIgnoresTheBatch,
    CopiedMarksCount,
}

/// <summary>
/// Drives <see cref="AppliedMarks"/> through calls that arrive in any order, any number of times and however late, while batches
/// are deleted, fail and return, and the store is restored, rewritten or copied. Each read and transaction is a separate step.
/// </summary>
internal sealed class MarkWorld(int seed, MarkBug bug)
{
    private const int Steps = 400;
    private const int EventsPerBatch = 10;

    private static readonly StreamFiles Files = Batches.Files;
    private static readonly ValueCodec Codec = ValueCodec.Create(Batches.Keys);
    private static readonly GrainId[] Grains = [GrainId.Create("ledger", "a"), GrainId.Create("ledger", "b")];

    private readonly Random _random = new(seed);
    private readonly List<IEnumerator<bool>> _calls = [];
    private Store _store = new();
    private Store? _backup;
    private int _batches;
    private int _stays;

    public int Applied { get; private set; }

    public int Repetitions { get; private set; }

    public int LateCalls { get; private set; }

    public void Run()
    {
        for (var step = 0; step < Steps; step++)
        {
            Action action = _random.Next(100) switch
            {
                < 6 => Publish,
                < 28 => () => _calls.Add(Deliver().GetEnumerator()),
                < 80 => Advance,
                < 85 => Remove,
                < 89 => Requeue,
                < 93 => () => _calls.Add(Clean().GetEnumerator()),
                < 95 => Encrypt,
                < 97 => () => _backup = _store.Copy(),
                < 98 => Restore,
                _ => CopyToNewStore,
            };
            action();
        }

        // Without a backlog, one pass must leave no marks.
        ListQueued().ForEach(path => _store.Files.Remove(path));
        _ = Clean().Count();
        Assert.Empty(_store.Files);
    }

    private static bool IsMarks(string path) => DoozerPath.IsAtOrBelow(path, Files.Marks);

    private List<string> ListQueued() => [.. _store.Files.Keys.Where(path => !IsMarks(path))];

    private T? Pick<T>(List<T> items)
        where T : class => items.Count == 0 ? null : items[_random.Next(items.Count)];

    private void Publish()
    {
        _batches++;
        Enqueue(NextName(), _batches);
    }

    private string NextName() => DoozerWrite.AppendedPath(Files.QueueOf(0), new(_store.Revision + 1));

    // A name that a copied batch still has is the store's problem, and not that of the marks.
    private void Enqueue(string path, int batch)
    {
        if (!_store.Files.ContainsKey(path))
        {
            _stays++;
            _store.Set(path, Encoding.ASCII.GetBytes($"{batch}"));
            _store.Queued[path] = new(batch, _stays);
        }
    }

    private void Advance()
    {
        if (Pick(_calls) is { } call && !call.MoveNext())
        {
            _calls.Remove(call);
        }
    }

    // The reader deletes a batch or moves it to 'failed'. Any of them may return.
    private void Remove()
    {
        if (Pick(ListQueued()) is { } path)
        {
            _store.Files.Remove(path);
            _store.Removed.Add(path);
        }
    }

    private void Requeue()
    {
        if (Pick(_store.Removed) is { } path)
        {
            string[] names = [path, path.Replace(".again", "", StringComparison.Ordinal) + ".again", NextName()];
            var name = names[_random.Next(names.Length)];
            Enqueue(name, _store.Queued[path].Batch);
            if (_store.Copied.Contains(path))
            {
                _store.Copied.Add(name);
            }
        }
    }

    private void Encrypt()
    {
        if (Pick([.. _store.Files.Keys]) is { } path && IsOfThisStore(path))
        {
            _store.Set(path, Codec.Encrypt(path, _store.Files[path].Value));
        }
    }

    // Files from another store are outside the guarantee once they are rewritten, because their revisions then prove nothing.
    private bool IsOfThisStore(string path) => !_store.Copied.Contains(IsMarks(path) ? StreamFiles.FindMarkedBatch(path)! : path);

    // The applications are stopped first. Revisions continue above all earlier ones.
    private void Restore()
    {
        if (_backup is null || _backup.Copied.Count > 0)
        {
            return;
        }

        _calls.Clear();
        var revision = _store.Revision;
        _store = _backup.Copy();
        _store.Revision = revision;
        foreach (var file in _store.Files.Values.OrderBy(_ => _random.Next()).ToList())
        {
            _store.Set(file.Path, file.Value);
        }
    }

    // The revisions start again, so new batches get the names of old ones.
    private void CopyToNewStore()
    {
        var old = _store;
        _calls.Clear();
        _backup = null;
        _store = old.Copy();
        _store.Files.Clear();
        _store.Removed.Clear();
        _store.Revision = 0;
        var copiesQueues = _random.Next(2) == 0;
        foreach (var file in old.Files.Values.Where(file => copiesQueues || IsMarks(file.Path)))
        {
            if (copiesQueues && IsStale(old, file))
            {
                continue;
            }

            _store.Set(file.Path, file.Value);
            _store.Copied.Add(IsMarks(file.Path) ? StreamFiles.FindMarkedBatch(file.Path)! : file.Path);
        }

        static bool IsStale(Store old, DoozerEntry file) => IsMarks(file.Path)
            && old.Files.TryGetValue(StreamFiles.FindMarkedBatch(file.Path)!, out var batch)
            && old.Copied.Contains(batch.Path) && file.Revision < batch.Revision;
    }

    private IEnumerable<bool> Deliver()
    {
        if (Pick(ListQueued()) is not { } batch)
        {
            yield break;
        }

        var grain = Grains[_random.Next(Grains.Length)];
        var index = _random.Next(2) * (EventsPerBatch - 1);
        var item = new QueuedEvent(batch, _store.RevisionOf(batch), index);
        var path = AppliedMarks.PathOf(Files, batch, $"{grain}");
        var id = _store.Queued[batch].Batch;
        yield return true;

        // The two reads are concurrent, so either can be older.
        var queued = _store.RevisionOf(batch);
        var marks = _store.Files.GetValueOrDefault(path);
        yield return true;

        if (_random.Next(2) == 0)
        {
            queued = _store.RevisionOf(batch);
        }
        else
        {
            marks = _store.Files.GetValueOrDefault(path);
        }

        if (queued != item.Revision)
        {
            Assert.Throws<InvalidOperationException>(() => AppliedMarks.Decide(item, queued, path, marks, Codec));
            LateCalls++;
            yield break;
        }

        if (bug == MarkBug.CopiedMarksCount && marks is not null)
        {
            marks = marks with { Revision = Revision.Max(marks.Revision, queued) };
        }

        if (AppliedMarks.Decide(item, queued, path, marks, Codec) is not { } change)
        {
            // A copied batch can leave the queue between the two reads, and another one can take its name. The reader no longer
            // waits for that call's answer.
            var isReplacedCopy = _store.Copied.Contains(batch) && _store.Queued[batch].Batch != id;
            Assert.True(isReplacedCopy || _store.Effects.Exists(each => each.Event == (grain, id, index)), $"{batch} was skipped");
            Repetitions++;
            yield break;
        }

        yield return true;

        var conditions = bug switch
        {
            MarkBug.CommitIgnoresTheBatch => change.Conditions[1..],
            MarkBug.CommitIgnoresTheMarks => change.Conditions[..1],
            _ => change.Conditions,
        };
        if (_store.Commit(new(conditions, [change.Write], [])))
        {
            var effect = new Effect((grain, id, index), _store.Queued[batch].Stay);
            Assert.False(_store.Effects.Contains(effect), $"{batch} was applied twice");
            _store.Effects.Add(effect);
            Applied++;
        }
    }

    // Any marks are proposed, because a listing can be outdated. The transaction alone must keep the needed ones.
    private IEnumerable<bool> Clean()
    {
        foreach (var path in _store.Files.Keys.Where(IsMarks).ToList())
        {
            yield return true;

            var deletion = AppliedMarks.CreateDeletion(Files, [path]);
            _store.Commit(bug == MarkBug.CleanupIgnoresTheBatch ? deletion with { If = [] } : deletion);
        }
    }

    /// <param name="Batch">The number of the publication.</param>
    /// <param name="Stay">The number of its stay in the queue. A batch that returns is a new event.</param>
    private sealed record Entry(int Batch, int Stay);

    private sealed record Effect((GrainId Grain, int Batch, int Index) Event, int Stay);

    /// <summary>The files, and the grains' states, which are the lists of their effects.</summary>
    private sealed record Store
    {
        public long Revision { get; set; }

        public SortedDictionary<string, DoozerEntry> Files { get; private init; } = new(StringComparer.Ordinal);

        public List<Effect> Effects { get; private init; } = [];

        /// <summary>Gets the latest batch of each name.</summary>
        public Dictionary<string, Entry> Queued { get; private init; } = [];

        public List<string> Removed { get; private init; } = [];

        /// <summary>Gets the names that files from another store refer to.</summary>
        public HashSet<string> Copied { get; private init; } = [];

        public Store Copy() => new()
        {
            Revision = Revision,
            Files = new(Files, StringComparer.Ordinal),
            Effects = [.. Effects],
            Queued = new(Queued),
            Removed = [.. Removed],
            Copied = [.. Copied],
        };

        public Revision RevisionOf(string path) => Files.GetValueOrDefault(path)?.Revision ?? Doozer.Revision.Missing;

        public void Set(string path, ReadOnlyMemory<byte> value)
        {
            Revision++;
            Files[path] = new(path, value, new(Revision));
        }

        public bool Commit(DoozerTransaction transaction)
        {
            if (!transaction.If.All(Holds))
            {
                return false;
            }

            foreach (var write in transaction.Then)
            {
                Set(write.Path, write.Value);
                if (write.Kind == WriteKind.Delete)
                {
                    Files.Remove(write.Path);
                }
            }

            return true;
        }

        private bool Holds(DoozerCompare condition) =>
            condition.Kind == CompareKind.At && RevisionOf(condition.Path) == condition.Revision;
    }
}
