namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The time (Unix milliseconds) and author id (<see cref="AuthorTable"/>) of a change, packed into eight bytes. The default
/// value has neither.
/// </summary>
internal readonly record struct Stamp(long Bits)
{
    /// <summary>The highest author id that fits.</summary>
    public const int MaxAuthor = (1 << AuthorBits) - 1;

    private const int AuthorBits = 16;

    public Stamp(long timeMs, int author)
        : this((timeMs << AuthorBits) | (uint)author)
    {
    }

    public long TimeMs => Bits >>> AuthorBits;

    public int Author => (int)(Bits & MaxAuthor);
}
