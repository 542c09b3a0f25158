using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Globalization;
using System.Text;

namespace Orleans.Doozer;

/// <summary>A directory whose changes are kept, with the limits that apply to each of its children.</summary>
internal sealed record VersionedDirectory(string Path, long Days = 30, long Bytes = 4 << 20)
{
    /// <summary>Returns the child that contains a path. A file in place of the directory counts as a child of its own.</summary>
    public string ChildOf(string path)
    {
        var slash = path.Length > Path.Length ? path.IndexOf('/', Path.Length + 1) : -1;
        return slash < 0 ? path : path[..slash];
    }
}

/// <summary>
/// The content of <see cref="ControlPaths.VersionedDirectories"/>: a line <c>total=BYTES</c>, and a line
/// <c>PATH days=DAYS bytes=BYTES</c> for each directory.
/// </summary>
/// <remarks>The state machine parses this text, so accepting or rejecting more of it needs a new store format.</remarks>
internal sealed record VersionList(ImmutableArray<VersionedDirectory> Directories, long TotalBytes = 32 << 20)
{
    /// <summary>The store format that every member must read before the list takes effect.</summary>
    public const int Format = 5;

    /// <summary>The lowest size limit.</summary>
    public const long MinBytes = 1 << 10;

    /// <summary>The highest size limit.</summary>
    public const long MaxBytes = 256 << 20;

    private const int MaxDirectories = 32;
    private const long MaxDays = 3650;

    /// <summary>Gets the list of a store that versions nothing.</summary>
    public static VersionList Empty { get; } = new([]);

    /// <summary>Gets the list of a new store.</summary>
    public static VersionList Default { get; } = new([new("/config")]);

    /// <summary>Parses and validates a list. <paramref name="problem"/> describes why it is invalid.</summary>
    public static bool TryParse(
        ReadOnlySpan<byte> text, [NotNullWhen(true)] out VersionList? list, [NotNullWhen(false)] out string? problem)
    {
        list = Read(Encoding.UTF8.GetString(text));
        problem = list is null
            ? $"the list must be a line 'total=BYTES' and at most {MaxDirectories} lines 'PATH days=DAYS bytes=BYTES'"
            : list.DescribeProblem();
        return problem is null;
    }

    /// <summary>Returns the versioned directory that is or contains a path, or null if there is none.</summary>
    public VersionedDirectory? Find(string path)
    {
        foreach (var directory in Directories)
        {
            if (DoozerPath.IsAtOrBelow(path, directory.Path))
            {
                return directory;
            }
        }

        return null;
    }

    /// <summary>Describes why the list is invalid, or returns null if it is valid.</summary>
    public string? DescribeProblem()
    {
        if (Directories.Length > MaxDirectories)
        {
            return $"at most {MaxDirectories} directories can be versioned; version a common parent instead";
        }

        return DescribeSize(TotalBytes) ?? Directories.Select(Describe).FirstOrDefault(problem => problem is not null);
    }

    /// <summary>Encodes the list as the content of its file.</summary>
    public byte[] Encode()
    {
        var text = new StringBuilder().Append(CultureInfo.InvariantCulture, $"total={TotalBytes}\n");
        foreach (var (path, days, bytes) in Directories)
        {
            text.Append(CultureInfo.InvariantCulture, $"{path} days={days} bytes={bytes}\n");
        }

        return Encoding.UTF8.GetBytes(text.ToString());
    }

    private static VersionList? Read(string text)
    {
        var lines = text.TrimEnd('\n').Split('\n', MaxDirectories + 2);
        if (!TryReadNumber(lines[0], "total=", out var total))
        {
            return null;
        }

        var directories = new List<VersionedDirectory>();
        foreach (var line in lines.Skip(1))
        {
            if (line.Split(' ', 4) is not [var path, var age, var size]
                || !TryReadNumber(age, "days=", out var days)
                || !TryReadNumber(size, "bytes=", out var bytes))
            {
                return null;
            }

            directories.Add(new(path, days, bytes));
        }

        return new([.. directories], total);
    }

    private static bool TryReadNumber(string word, string name, out long number)
    {
        number = 0;
        return word.StartsWith(name, StringComparison.Ordinal)
            && long.TryParse(word.AsSpan(name.Length), NumberStyles.None, CultureInfo.InvariantCulture, out number);
    }

    private static string? DescribeSize(long bytes) => bytes is >= MinBytes and <= MaxBytes
        ? null
        : $"a limit of {bytes} bytes is out of range; choose {MinBytes >> 10} KiB to {MaxBytes >> 20} MiB";

    private string? Describe(VersionedDirectory directory, int index)
    {
        var path = directory.Path;
        if (DoozerPath.Describe(path) is { } problem)
        {
            return problem;
        }

        if (path == DoozerPath.Root || DoozerPath.IsAtOrBelow(path, ControlPaths.Root))
        {
            return $"{path} cannot be versioned, because {ControlPaths.Root} belongs to the cluster; choose another directory";
        }

        var other = Directories.Take(index).FirstOrDefault(
            other => DoozerPath.IsAtOrBelow(path, other.Path) || DoozerPath.IsAtOrBelow(other.Path, path));
        if (other is not null)
        {
            return $"{path} overlaps the versioned directory {other.Path}; version only one of them";
        }

        return directory.Days is >= 1 and <= MaxDays
            ? DescribeSize(directory.Bytes)
            : $"an age of {directory.Days} days is out of range; choose 1 to {MaxDays}";
    }
}
