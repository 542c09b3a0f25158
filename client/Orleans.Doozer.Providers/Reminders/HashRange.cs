namespace Orleans.Doozer;

/// <summary>
/// A part of Orleans' hash ring: the hashes greater than <paramref name="Begin"/> and at most <paramref name="End"/>. A range
/// that does not ascend wraps around, so equal bounds select the whole ring.
/// </summary>
internal readonly record struct HashRange(uint Begin, uint End)
{
    /// <summary>The number of hexadecimal digits in a hash.</summary>
    public const int Digits = OrleansFiles.HashDigits;

    private const int BitsPerDigit = 4;

    // Each prefix costs a read, whereas fewer and shorter ones select more hashes outside the range.
    private const int MaxPrefixes = 16;

    private uint First => unchecked(Begin + 1);

    private uint LastOffset => unchecked(End - First);

    public bool Contains(uint hash) => unchecked(hash - First) <= LastOffset;

    /// <summary>Returns a few hexadecimal prefixes. Each hash of the range starts with exactly one of them.</summary>
    public IEnumerable<string> Prefixes()
    {
        long first = First;
        var last = first + LastOffset;
        var digits = Digits;
        while (digits > 1 && last - first >= MaxPrefixes)
        {
            first >>= BitsPerDigit;
            last >>= BitsPerDigit;
            digits--;
        }

        // A range that is almost the whole ring ends in the prefix with which it begins.
        last = Math.Min(last, first + MaxPrefixes - 1);
        for (var prefix = first; prefix <= last; prefix++)
        {
            yield return $"{prefix:x8}"[^digits..];
        }
    }
}
