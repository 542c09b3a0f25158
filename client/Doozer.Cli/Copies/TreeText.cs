using System.Text;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Operations.Dump;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>A file and its value. In a dump, it is one line: the path, a space and the value.</summary>
internal sealed record TreeFile(string Path, ByteString Value)
{
    internal const string Help = """
        Each line is a file: its path, a space, and its value up to the end of the line. In
        the value, \n is a newline, \r a carriage return, \t a tab, \\ a backslash, and \x00
        to \xff any other byte that is not printable text. Blank lines and lines that begin
        with # are ignored. Input of several lines must end with a newline; otherwise it is
        rejected as possibly truncated. A grain state that begins with \z is stored compressed.

        """;

    /// <summary>Gets the number of its line in the input of <c>doozer load</c>.</summary>
    internal int Line { get; init; }

    /// <summary>Returns the directories above a path, nearest first, without the root.</summary>
    internal static IEnumerable<string> AncestorsOf(string path)
    {
        for (path = DoozerPath.Parent(path); path != DoozerPath.Root; path = DoozerPath.Parent(path))
        {
            yield return path;
        }
    }

    /// <summary>Determines whether a file is meaningful only in its own cluster: a control file or an ephemeral file.</summary>
    internal static bool IsClusterLocal(SnapshotFile file) => file.Lease != 0 || IsControl(file.Path);

    /// <summary>
    /// Determines whether a file belongs to the holder of a lease, or is a tombstone. Bulk commands leave it alone.
    /// </summary>
    internal static bool HasOwner(SnapshotFile file) =>
        file.Lease != 0 && (!Expiry.Contains(new(file.Lease)) || OrleansFiles.IsLeftByClear(file.Path, file.Value.Span));

    /// <summary>Determines whether a path is /ctl or below it.</summary>
    internal static bool IsControl(string path) => path == ControlPaths.Root || ControlPaths.Contains(path);
}

/// <summary>Parses the input of <c>doozer load</c>.</summary>
internal static class TreeText
{
    // No cluster can be configured for longer paths. LoadChecks asks the cluster about its own limit.
    private const int PathLengthMax = 16_384;

    // The files stay in memory until all are checked.
    private const int InputBytesMax = 1 << 30;

    /// <summary>Reads all lines, and stops at the first invalid one.</summary>
    /// <returns>The files, and the number of the first line whose value ends in a space, if there is one.</returns>
    /// <exception cref="CommandException">A line is invalid. The message gives its number and the cause.</exception>
    internal static (List<TreeFile> Files, int? SpacedLine) Parse(Stream input) => Parse(input, InputBytesMax);

    /// <summary>Reads lines up to a total size, in which a value counts with its stored length.</summary>
    internal static (List<TreeFile> Files, int? SpacedLine) Parse(Stream input, long bytesMax)
    {
        var files = new List<TreeFile>();
        var lines = new Dictionary<string, int>(StringComparer.Ordinal);
        int? spacedLine = null;
        int number = 0;
        long total = 0;
        foreach (ReadOnlyMemory<byte> text in TreeLines.Read(input))
        {
            number++;
            ReadOnlySpan<byte> line = text.Span.TrimEnd("\r\n"u8).TrimStart(" \t"u8);
            if (line.IsEmpty || line[0] == '#')
            {
                Count(text.Length);
                continue;
            }

            int space = line.IndexOf((byte)' ');
            string path = Encoding.UTF8.GetString(space < 0 ? line : line[..space]);
            string? problem = DescribePath(path);
            problem ??= lines.TryAdd(path, number) ? null : $"{path} appears twice";
            ByteString value = ByteString.Empty;
            problem ??= space < 0 ? null : ReadValue(path, line[(space + 1)..], out value);
            problem ??= text.Span[^1] != '\n' && number > 1
                ? "the final newline is missing, so the input may be truncated; if it is complete, add the newline"
                : null;
            if (problem is not null)
            {
                throw Reject(number, problem);
            }

            Count(path.Length + value.Length);
            files.Add(new TreeFile(path, value) { Line = number });
            if (line is [.., (byte)' ' or (byte)'\t'] && line.TrimEnd(" \t"u8).Contains((byte)' '))
            {
                spacedLine ??= number;
            }
        }

        RequireNoOverlap(files, lines);
        return (files, spacedLine);

        void Count(int bytes)
        {
            total += bytes;
            if (total > bytesMax)
            {
                throw Reject(number, $"the input is larger than the limit of {bytesMax >> 30} GiB; load it in parts");
            }
        }
    }

    /// <summary>Creates the error for a line that cannot be loaded.</summary>
    internal static CommandException Reject(int line, string problem) =>
        new($"line {line}: {problem}; nothing was written; see 'doozer help load'");

    /// <summary>Converts an escaped value to the bytes to store. Returns an error message, or null on success.</summary>
    private static string? ReadValue(string path, ReadOnlySpan<byte> text, out ByteString value)
    {
        bool isCompressed = DumpedState.TryRemoveMark(path, ref text);
        string? problem = DumpFormat.Unescape(text, out value);
        if (problem is not null || !isCompressed || value.IsEmpty)
        {
            return problem;
        }

        if (value.Length > ValueCodec.MaxBytes)
        {
            return $"{path} has {value.Length} bytes, but at most {ValueCodec.MaxBytes >> 20} MiB can be compressed";
        }

        value = UnsafeByteOperations.UnsafeWrap(Gzip.Compress(value.Span));
        return null;
    }

    private static string? DescribePath(string path) => path switch
    {
        [not '/', ..] => "expected a path at the start of the line",
        DoozerPath.Root => "/ is a directory, and cannot have a value",
        _ when TreeFile.IsControl(path) => "files below /ctl are reserved for the cluster",
        _ when path.Any(char.IsWhiteSpace) => "the path and the value must be separated by one space",
        _ when DoozerPath.Describe(path, PathLengthMax) is { } problem => ServerError.Printable(problem),
        _ => null,
    };

    private static void RequireNoOverlap(List<TreeFile> files, Dictionary<string, int> lines)
    {
        foreach (TreeFile file in files)
        {
            if (TreeFile.AncestorsOf(file.Path).FirstOrDefault(lines.ContainsKey) is { } other)
            {
                throw Reject(file.Line, $"{file.Path} needs the directory {other}, which is a file on line {lines[other]}");
            }
        }
    }
}
