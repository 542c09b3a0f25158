using System.IO.Hashing;
using System.Runtime.InteropServices;

namespace Orleans.Doozer.KeyStore;

/// <summary>Lets the history of a frequently written file hold one copy of its path instead of one for each revision.</summary>
/// <param name="revisions">The length of the history.</param>
internal sealed class RecentPaths(int revisions)
{
    private const int RevisionsPerPath = 16;
    private const int MaxPaths = 8192;

    // A longer path is not kept, so that this cache needs no share of the memory budget.
    private const int MaxPathLength = 128;
    private readonly (ulong Hash, string? Path)[] _paths =
        new (ulong, string?)[Math.Clamp(revisions / RevisionsPerPath, 1, MaxPaths)];

    /// <summary>Determines whether a path is too long to be shared.</summary>
    public static bool IsLong(string path) => path.Length > MaxPathLength;

    /// <summary>Returns an equal string that was seen recently, or else the path itself.</summary>
    public string Share(string path)
    {
        if (IsLong(path))
        {
            return path;
        }

        // The hashes are compared first, because another path is seldom in the CPU's cache.
        var hash = XxHash3.HashToUInt64(MemoryMarshal.AsBytes(path.AsSpan()));
        ref var known = ref _paths[hash % (ulong)_paths.Length];
        if (known.Hash != hash || known.Path != path)
        {
            known = (hash, path);
        }

        return known.Path!;
    }
}
