using System.Globalization;

namespace Orleans.Doozer;

/// <summary>The ETag of grain state: the file's revision, and whether the file is a tombstone.</summary>
internal readonly record struct StateEtag(Revision Revision, bool IsCleared = false)
{
    private const string Cleared = "-cleared";

    public bool HasState => !IsCleared && Revision != Revision.Missing;

    public override string ToString() => IsCleared ? Revision + Cleared : Revision.ToString();

    /// <summary>Parses an ETag, or returns null if this provider did not issue it. An empty ETag means no file.</summary>
    public static StateEtag? Parse(string? etag)
    {
        if (string.IsNullOrEmpty(etag))
        {
            return new(Revision.Missing);
        }

        var isCleared = etag.EndsWith(Cleared, StringComparison.Ordinal);
        var digits = isCleared ? etag.AsSpan(..^Cleared.Length) : etag;
        return long.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var revision) && revision > 0
            ? new(new(revision), isCleared)
            : null;
    }
}
