namespace Orleans.Doozer;

/// <summary>Collects the transaction of one attempt, and what its parts hold until the store has answered.</summary>
internal sealed class WriteDraft : IDisposable
{
    private readonly List<DoozerCompare> _conditions = [];
    private readonly List<DoozerWrite> _writes = [];
    private List<IDisposable>? _held;
    private int _streamWrites;

    public void Require(DoozerCompare condition) => _conditions.Add(condition);

    /// <summary>
    /// Adds a file of the storage before the others. The first one, the state, therefore stays last: its ETag is the revision of
    /// the transaction's last change.
    /// </summary>
    public void AddStorageWrite(DoozerWrite write) => _writes.Insert(_streamWrites, write);

    /// <summary>Adds a batch or a mark after the earlier ones, and before the files of the storage.</summary>
    public void AddStreamWrite(DoozerWrite write)
    {
        _writes.Insert(_streamWrites, write);
        _streamWrites++;
    }

    /// <summary>Returns the files that the committed transaction has appended. Each write takes one revision.</summary>
    /// <param name="last">The revision of its last change.</param>
    public IEnumerable<string> ListAppended(Revision last) =>
        from each in _writes.Index()
        where each.Item.Kind == WriteKind.Append
        select DoozerWrite.AppendedPath(each.Item.Path, new(last.Value - (_writes.Count - 1 - each.Index)));

    public void Hold(IDisposable resource)
    {
        _held ??= [];
        _held.Add(resource);
    }

    public DoozerTransaction ToTransaction() => new([.. _conditions], [.. _writes], []);

    public void Dispose() => _held?.ForEach(static resource => resource.Dispose());
}
