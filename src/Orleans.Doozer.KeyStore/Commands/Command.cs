using Orleans.Doozer.Grains;

namespace Orleans.Doozer.KeyStore;

/// <summary>A transaction that was asked for, as the log holds it. A single write is one with one change.</summary>
/// <param name="Request">Names it over all retries, so that it happens once; null for what the nodes themselves write.</param>
/// <param name="Transaction">What to do.</param>
public sealed record Command(RequestId? Request, DoozerTransaction Transaction)
{
    /// <summary>Whose it is; null when nobody said, or the nodes do it themselves. Only where the store's format has come to <see cref="StoreFormat.Stamps"/>.</summary>
    public string? Author { get; init; }

    /// <summary>Whether it has <see cref="StoreFormat.Legacy"/>, which had no rules for leases or for files below
    /// <c>/ctl</c>.</summary>
    internal bool IsLegacy { get; init; }

    /// <summary>A single write by Doozer's rule: only if the file is not newer than <paramref name="expected"/>.</summary>
    public Command(RequestId? request, WriteKind kind, string path, ReadOnlyMemory<byte> value, Revision expected)
        : this(request, DoozerTransaction.OfOne(new(kind, path, value), expected, CompareKind.NotNewer))
    {
    }

    /// <summary>The change of a single write.</summary>
    public DoozerWrite Write => Transaction.Then[0];

    /// <summary>The revision that a single write expects its file to have.</summary>
    public Revision Expected => Transaction.If.Length == 0 ? Revision.Clobber : Transaction.If[0].Revision;
}
