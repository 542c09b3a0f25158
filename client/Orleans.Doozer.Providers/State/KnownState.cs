using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Orleans.Doozer;

/// <summary>
/// Identifies a state's bytes and their encoding in the store, to tell a re-encoded state from a changed one. The digest stays
/// in this process, because it would let a reader confirm a guess of an encrypted state.
/// </summary>
internal readonly struct KnownState
{
    private readonly UInt128 _digest;
    private readonly ValueEncoding _encoding;

    public KnownState(ReadOnlySpan<byte> plain, ValueEncoding encoding)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(plain, hash);
        _digest = BinaryPrimitives.ReadUInt128LittleEndian(hash);
        _encoding = encoding;
        Length = plain.Length;
    }

    /// <summary>Gets the size of the bytes before any encoding.</summary>
    public int Length { get; }

    public bool IsEncrypted => _encoding.KeyId is not null;

    /// <summary>
    /// Determines whether a later revision only re-encoded this state. Equal bytes alone do not show that, because an activation
    /// that writes them again must still fence the others.
    /// </summary>
    public bool IsReencodedAs(KnownState stored, string? author)
    {
        if (_digest != stored._digest)
        {
            return false;
        }

        return _encoding != stored._encoding || AuthorName.IsOfEncoder(author);
    }
}
