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
        rejected as possibly truncated.

        """;

    /// <summary>Determines whether a file is meaningful only in its own cluster: a control file or an ephemeral file.</summary>
    internal static bool IsClusterLocal(SnapshotFile file) => file.Lease != 0 || IsControl(file.Path);

    /// <summary>Determines whether a path is /ctl or below it.</summary>
    internal static bool IsControl(string path) => path == ControlPaths.Root || ControlPaths.Contains(path);
}

/// <summary>Parses the input of <c>doozer load</c>.</summary>
internal static class TreeText
{
    /// <summary>Reads all lines.</summary>
    /// <exception cref="CommandException">A line is invalid. The message gives its number and the cause.</exception>
    internal static List<TreeFile> Parse(ReadOnlyMemory<byte> input)
    {
        ReadOnlySpan<byte> text = InputText.Read(input).Span;
        var files = new List<TreeFile>();
        var paths = new HashSet<string>(StringComparer.Ordinal);
        for (int number = 1; !text.IsEmpty; number++)
        {
            int end = text.IndexOf((byte)'\n');
            ReadOnlySpan<byte> line = (end < 0 ? text : text[..end]).TrimEnd((byte)'\r').TrimStart(" \t"u8);
            text = end < 0 ? [] : text[(end + 1)..];
            if (line.IsEmpty || line[0] == '#')
            {
                continue;
            }

            int space = line.IndexOf((byte)' ');
            string path = Encoding.UTF8.GetString(space < 0 ? line : line[..space]);
            string? problem = path[0] != '/' ? "expected a path at the start of the line"
                : ControlPaths.Contains(path) ? "files below /ctl are reserved for the cluster"
                : path.Any(char.IsWhiteSpace) ? "the path and the value must be separated by one space"
                : null;
            problem ??= paths.Add(path) ? null : $"{path} appears twice";
            ByteString value = ByteString.Empty;
            problem ??= space < 0 ? null : DumpFormat.Unescape(line[(space + 1)..], out value);
            problem ??= end < 0 && number > 1
                ? "the final newline is missing, so the input may be truncated; if it is complete, add the newline"
                : null;
            if (problem is not null)
            {
                throw new CommandException($"line {number}: {problem}; nothing was written; see 'doozer help load'");
            }

            files.Add(new TreeFile(path, value));
        }

        return files;
    }
}
