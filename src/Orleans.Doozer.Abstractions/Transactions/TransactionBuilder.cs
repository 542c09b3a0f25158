namespace Orleans.Doozer;

/// <summary>
/// Begins a transaction: <c>await doozer.If("/config").IsAt(revision).Set("/config", text).Delete("/draft").CommitAsync()</c>.
/// </summary>
public static class TransactionExtensions
{
    /// <summary>Begins a transaction with a condition on a file.</summary>
    public static TransactionCondition If(this IDoozer doozer, string path) => new(new(doozer), path);

    /// <summary>Begins a transaction without a condition.</summary>
    public static TransactionBuilder Transaction(this IDoozer doozer) => new(doozer);
}

/// <summary>Selects the condition that a file must satisfy.</summary>
public readonly struct TransactionCondition : IEquatable<TransactionCondition>
{
    private readonly TransactionBuilder _builder;
    private readonly string _path;

    internal TransactionCondition(TransactionBuilder builder, string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        (_builder, _path) = (builder, path);
    }

    /// <summary>Requires that the file has exactly this revision, so that it has not changed since it was read.</summary>
    public TransactionBuilder IsAt(Revision revision) => _builder.Add(new DoozerCompare(_path, CompareKind.At, revision));

    /// <summary>Requires that the path does not exist.</summary>
    public TransactionBuilder IsMissing() => IsAt(Revision.Missing);

    /// <summary>Requires that the file exists.</summary>
    public TransactionBuilder Exists() => _builder.Add(new DoozerCompare(_path, CompareKind.Exists));

    /// <summary>Requires that the file has exactly this value.</summary>
    public TransactionBuilder Holds(ReadOnlyMemory<byte> value) =>
        _builder.Add(new DoozerCompare(_path, CompareKind.Value, Value: value));

    /// <summary>Requires that the file is bound to this lease.</summary>
    public TransactionBuilder IsBoundTo(LeaseId lease) => _builder.Add(new DoozerCompare(_path, CompareKind.Lease, Lease: lease));

    /// <inheritdoc/>
    public bool Equals(TransactionCondition other) => ReferenceEquals(_builder, other._builder) && _path == other._path;

    /// <inheritdoc/>
    public override bool Equals(object? obj) => obj is TransactionCondition other && Equals(other);

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(_builder, _path);

    /// <summary>Determines whether two conditions are equal.</summary>
    public static bool operator ==(TransactionCondition left, TransactionCondition right) => left.Equals(right);

    /// <summary>Determines whether two conditions differ.</summary>
    public static bool operator !=(TransactionCondition left, TransactionCondition right) => !left.Equals(right);
}

/// <summary>Builds a transaction. Its changes are applied atomically, in the order in which they were added.</summary>
public sealed class TransactionBuilder
{
    private readonly Func<DoozerTransaction, IReadOnlyList<string>, CancellationToken, Task<TransactionResult>> _commit;
    private readonly List<DoozerCompare> _compares = [];
    private readonly List<DoozerWrite> _then = [];
    private readonly List<DoozerWrite> _otherwise = [];
    private readonly List<string> _read = [];
    private List<DoozerWrite> _writes;

    internal TransactionBuilder(IDoozer doozer)
        : this((doozer ?? throw new ArgumentNullException(nameof(doozer))).CommitAsync)
    {
    }

    /// <param name="commit">Commits the transaction, and may inspect its result.</param>
    internal TransactionBuilder(
        Func<DoozerTransaction, IReadOnlyList<string>, CancellationToken, Task<TransactionResult>> commit) =>
        (_commit, _writes) = (commit, _then);

    /// <summary>Adds a condition. All conditions must hold.</summary>
    public TransactionCondition If(string path) => new(this, path);

    /// <summary>Writes a file, replacing any existing value. With a lease, the file is ephemeral.</summary>
    public TransactionBuilder Set(string path, ReadOnlyMemory<byte> value, LeaseId lease = default) =>
        Add(WriteKind.Set, path, value, lease);

    /// <summary>Deletes a file if it exists.</summary>
    public TransactionBuilder Delete(string path) => Add(WriteKind.Delete, path, default, default);

    /// <summary>
    /// Appends a file to a directory, after all earlier ones. <see cref="DoozerWrite.AppendedPath"/> returns its path.
    /// </summary>
    public TransactionBuilder Append(string directory, ReadOnlyMemory<byte> value, LeaseId lease = default) =>
        Add(WriteKind.Append, directory, value, lease);

    /// <summary>Starts the list of changes that are applied if a condition does not hold.</summary>
    public TransactionBuilder Else()
    {
        _writes = _otherwise;
        return this;
    }

    /// <summary>Reads a path immediately after the transaction, whether or not its conditions held.</summary>
    public TransactionBuilder Read(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        _read.Add(path);
        return this;
    }

    /// <summary>Commits the transaction (<see cref="IDoozer.CommitAsync"/>).</summary>
    public Task<TransactionResult> CommitAsync(CancellationToken cancellationToken = default) =>
        _commit(new DoozerTransaction([.. _compares], [.. _then], [.. _otherwise]), _read, cancellationToken);

    internal TransactionBuilder Add(DoozerCompare compare)
    {
        _compares.Add(compare);
        return this;
    }

    private TransactionBuilder Add(WriteKind kind, string path, ReadOnlyMemory<byte> value, LeaseId lease)
    {
        ArgumentNullException.ThrowIfNull(path);
        _writes.Add(new DoozerWrite(kind, path, value, lease));
        return this;
    }
}
