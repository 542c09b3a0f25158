using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>What a read of an earlier revision looks at. It decides which purges affect the read.</summary>
/// <param name="Path">The path at or below which the caller reads.</param>
[EditorBrowsable(EditorBrowsableState.Never)]
public readonly record struct ReadScope(string Path)
{
    /// <summary>Gets the pattern of the files, or null for all.</summary>
    public Glob? Glob { get; private init; }

    /// <summary>Gets the path after which a walk continues, or null.</summary>
    public string? After { get; init; }

    /// <summary>Gets whether the caller needs old values in memory, and not only names and metadata.</summary>
    public bool NeedsValues { get; init; } = true;

    /// <summary>
    /// Gets whether the read omits the files that were deleted and then purged, instead of failing. A read by offset must not,
    /// because it would then skip other files. Nor may a copy, which would be incomplete without notice.
    /// </summary>
    public bool OmitsErased { get; init; }

    /// <summary>Returns the scope of the files that match a glob.</summary>
    public static ReadScope Of(Glob glob)
    {
        ArgumentNullException.ThrowIfNull(glob);
        return new(glob.Scope) { Glob = glob };
    }

    /// <summary>Returns the scope of a path's metadata, or of a page of its names.</summary>
    public static ReadScope OfNames(string path) => new(path) { NeedsValues = false, OmitsErased = true };

    internal bool Includes(string file) => DoozerPath.IsAtOrBelow(file, Path)
        && (Glob is null || Glob.IsMatch(file))
        && (After is null || WalkOrder.Follows(file, After));
}
