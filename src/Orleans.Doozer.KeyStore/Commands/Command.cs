using System.ComponentModel;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>A requested transaction as stored in the log. A single write is a transaction with one change.</summary>
/// <param name="Request">Identifies the request across retries, so that it is applied once. Null for the nodes' own
/// writes.</param>
/// <param name="Transaction">The conditions and writes.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed record Command(RequestId? Request, DoozerTransaction Transaction)
{
    /// <summary>
    /// Gets the author, or null if none was given or a node issued the command. Requires <see cref="StoreFormat.Stamps"/>.
    /// </summary>
    public string? Author { get; init; }

    /// <summary>Whether it has <see cref="StoreFormat.Legacy"/>, which had no rules for leases or for files below
    /// <c>/ctl</c>.</summary>
    internal bool IsLegacy { get; init; }

    /// <summary>
    /// Creates a single write with Doozer's rule: it succeeds only if the file is not newer than <paramref name="expected"/>.
    /// </summary>
    public Command(RequestId? request, WriteKind kind, string path, ReadOnlyMemory<byte> value, Revision expected)
        : this(request, DoozerTransaction.OfOne(new(kind, path, value), expected, CompareKind.NotNewer))
    {
    }

    /// <summary>The change of a single write.</summary>
    public DoozerWrite Write => Transaction.Then[0];

    /// <summary>The revision that a single write expects its file to have.</summary>
    public Revision Expected => Transaction.If.Length == 0 ? Revision.Clobber : Transaction.If[0].Revision;
}
