using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer;

/// <summary>Identifies a purged path without naming it, because a path may be personal data.</summary>
public static class PurgedPath
{
    private const string Prefix = "sha256:";

    /// <summary>Returns the text that stands for a path after its purge: <c>sha256:</c> and the hash in lowercase hex.</summary>
    /// <remarks>A reader who guesses a path can confirm it with this hash, until the purge leaves the history.</remarks>
    public static string Hash(string path)
    {
        ArgumentNullException.ThrowIfNull(path);
        return Prefix + Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(path)));
    }

    /// <summary>Returns the first half of a hash, which is a compact key that still does not collide.</summary>
    internal static UInt128 KeyOf(string hash) =>
        UInt128.Parse(hash.AsSpan(Prefix.Length, 32), NumberStyles.AllowHexSpecifier, provider: null);
}
