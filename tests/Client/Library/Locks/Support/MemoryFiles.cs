namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>The files of a <see cref="MemoryLockStore"/>. A test changes them directly to act as another client.</summary>
internal sealed class MemoryFiles
{
    private readonly Lock _lock = new();
    private readonly Dictionary<string, (DoozerEntry Entry, LeaseId Lease)> _files = [];
    private readonly List<DoozerEvent> _history = [];
    private TaskCompletionSource _changed = new();

    /// <summary>Gets a task that completes with the next change.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public Revision Revision => Read(() => new Revision(_history.Count));

    public DoozerEvent[] History => Read(_history.ToArray);

    public DoozerEntry[] All => Read(() => _files.Values.Select(file => file.Entry).ToArray());

    public DoozerEntry? Get(string path) => Read(() => _files.GetValueOrDefault(path).Entry);

    public bool Exists(string path) => Get(path) is not null;

    public string[] List(string directory) =>
    [
        .. All.Where(file => file.Path.StartsWith($"{directory}/", StringComparison.Ordinal))
            .Select(file => file.Path[(directory.Length + 1)..].Split('/')[0]).Distinct().Order(StringComparer.Ordinal),
    ];

    public Revision Set(string path, LeaseId lease = default) => Write(new DoozerWrite(WriteKind.Set, path, default, lease));

    public Revision Delete(string path) => Write(new DoozerWrite(WriteKind.Delete, path));

    public Revision Append(QueueEntry entry) =>
        Write(new DoozerWrite(WriteKind.Append, entry.Target.Directory, entry.Content, entry.Lease.Id));

    /// <summary>Appends another client's queue entry, and returns its path.</summary>
    public string Enqueue(LockTarget target) =>
        DoozerWrite.AppendedPath(target.Directory, Write(new DoozerWrite(WriteKind.Append, target.Directory)));

    /// <summary>Deletes a queue entry with a holder's release marker.</summary>
    public void Release(string path) => Write(new(WriteKind.Set, path, LockQueueFiles.Released), new(WriteKind.Delete, path));

    public TransactionResult Commit(DoozerTransaction transaction, IReadOnlyList<string> read)
    {
        TransactionResult result;
        lock (_lock)
        {
            var succeeded = transaction.If.All(Holds);
            Array.ForEach(succeeded ? transaction.Then : transaction.Else, Apply);
            result = new(succeeded, Revision, [.. read.Select(StatDirectory)]);
        }

        Inline.Run(Interlocked.Exchange(ref _changed, new()).SetResult);
        return result;
    }

    public T Read<T>(Func<T> read)
    {
        lock (_lock)
        {
            return read();
        }
    }

    private Revision Write(params DoozerWrite[] writes) => Commit(new([], writes, []), []).Revision;

    private DoozerFound StatDirectory(string path)
    {
        var length = List(path).Length;
        return new(path, new(length == 0 ? Revision.Missing : Revision.Directory, length), default);
    }

    private bool Holds(DoozerCompare compare) => compare.Kind switch
    {
        CompareKind.At => compare.Revision == (Get(compare.Path)?.Revision ?? StatDirectory(compare.Path).Stat.Revision),
        CompareKind.Lease => compare.Lease == _files.GetValueOrDefault(compare.Path).Lease,
        _ => throw new NotSupportedException($"{compare.Kind}"),
    };

    private void Apply(DoozerWrite write)
    {
        if (write.Kind == WriteKind.Delete)
        {
            Remove(write.Path);
            return;
        }

        var revision = Revision.Next;
        var path = write.Kind == WriteKind.Append ? DoozerWrite.AppendedPath(write.Path, revision) : write.Path;
        _files[path] = (new(path, write.Value, revision), write.Lease);
        _history.Add(new(DoozerEventKind.Set, path, write.Value, revision, null));
    }

    private void Remove(string path)
    {
        if (_files.Remove(path))
        {
            _history.Add(new(DoozerEventKind.Delete, path, default, Revision.Next, null));
            _files.Where(file => file.Value.Lease.Path == path).Select(file => file.Key).ToList().ForEach(Remove);
        }
    }
}
