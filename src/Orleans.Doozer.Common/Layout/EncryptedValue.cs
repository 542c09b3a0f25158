using System.Text;

namespace Orleans.Doozer;

/// <summary>Recognizes an encrypted value by its prefix. That needs no key, so the nodes can do it too.</summary>
internal static class EncryptedValue
{
    public const string Prefix = "doozer:jwe:";

    // Editors and PowerShell add a byte order mark to a value that was saved in a file. Without these forms, its ciphertext
    // would be read as a plain value. A StreamReader would allocate for every value, which is usually not text.
    private static readonly byte[][] Prefixes =
    [
        Encoding.ASCII.GetBytes(Prefix),
        Encoding.UTF8.GetBytes('\uFEFF' + Prefix),
        Encoding.Unicode.GetBytes('\uFEFF' + Prefix),
        Encoding.BigEndianUnicode.GetBytes('\uFEFF' + Prefix),
    ];

    public static bool HasPrefix(ReadOnlySpan<byte> value)
    {
        foreach (var prefix in Prefixes)
        {
            if (value.StartsWith(prefix))
            {
                return true;
            }
        }

        return false;
    }
}
