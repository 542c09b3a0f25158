using System.Globalization;
using System.Text;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>Parses the input of <c>txn</c>, which has one line for each condition, change and read.</summary>
internal static class TransactionText
{
    /// <summary>Returns the transaction, and the paths that it reads.</summary>
    internal static (DoozerTransaction Transaction, List<string> Reads) Parse(ByteString text)
    {
        List<DoozerCompare> conditions = [];
        List<DoozerWrite> then = [];
        List<DoozerWrite> otherwise = [];
        List<string> reads = [];
        List<DoozerWrite> writes = then;
        ReadOnlySpan<byte> lines = InputText.Read(text.Memory).Span;
        InputText.RequireLineFeeds(lines);
        int remainingBytes = FrameReader.FrameBytesMax - text.Length;
        int number = 0;
        foreach (Range range in lines.Split((byte)'\n'))
        {
            number++;

            // One trailing \r is part of a Windows line ending.
            string line = Encoding.UTF8.GetString(lines[range]).TrimStart(' ', '\t');
            (string word, string rest) = SplitFirstWord(line.EndsWith('\r') ? line[..^1] : line);
            if (word.Length == 0 || word[0] == '#')
            {
                continue;
            }

            if (word == "else" && rest.Length == 0 && writes == then)
            {
                writes = otherwise;
                continue;
            }

            (string path, string value) = SplitFirstWord(rest);
            bool isKnown = path.Length > 0 && word switch
            {
                "if" => TryAdd(conditions, path, value),
                "read" => value.Length == 0 && Add(reads, path),
                "del" => value.Length == 0 && Add(writes, new(WriteKind.Delete, path)),
                "set" => Add(writes, new(WriteKind.Set, path, Encoding.UTF8.GetBytes(value))),
                "set-file" => Add(writes, new(WriteKind.Set, path, ReadFile(value, ref remainingBytes).Memory)),
                "append" => Add(writes, new(WriteKind.Append, path, Encoding.UTF8.GetBytes(value))),
                _ => false,
            };
            if (!isKnown)
            {
                // The line may be part of a password, so the error does not echo it.
                string remedy = line.Any(static each => each != '\r' && each != ' ' && char.IsWhiteSpace(each))
                    ? "it has a tab or a no-break space; separate its words with ordinary spaces"
                    : "a multi-line value needs set-file";
                throw new CommandException(
                    $"line {number} is not a valid transaction statement; nothing was changed; {remedy}; see 'doozer help txn'");
            }

            if (conditions.Count + then.Count + otherwise.Count + reads.Count > DoozerTransaction.MaxParts)
            {
                throw new CommandException(
                    $"line {number}: the transaction has too many conditions, changes and reads; at most "
                    + $"{DoozerTransaction.MaxParts} are allowed; nothing was changed; split it, or use 'doozer load'");
            }
        }

        return (new([.. conditions], [.. then], [.. otherwise]), reads);
    }

    private static bool TryAdd(List<DoozerCompare> conditions, string path, string text)
    {
        (string word, string rest) = SplitFirstWord(text);
        DoozerCompare? condition = (word, rest) switch
        {
            ("exists", "") => new(path, CompareKind.Exists),
            ("missing", "") => new(path, CompareKind.At, Revision.Missing),
            ("is", _) => new(path, CompareKind.Value, Value: Encoding.UTF8.GetBytes(rest)),
            ("at", _) when long.TryParse(rest, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) =>
                new(path, CompareKind.At, new(revision)),
            _ => null,
        };
        return condition is not null && Add(conditions, condition);
    }

    private static bool Add<T>(List<T> list, T part)
    {
        list.Add(part);
        return true;
    }

    private static ByteString ReadFile(string name, ref int remainingBytes)
    {
        try
        {
            using FileStream file = File.OpenRead(name);
            ByteString content = VerbContext.ReadAll(file, remainingBytes) ?? throw new CommandException(
                $"the file \"{name}\" makes the transaction longer than {FrameReader.FrameBytesMax >> 20} MiB; "
                + $"nothing was changed; its values may total at most {Session.DefaultMaxValueBytes} bytes");
            remainingBytes -= content.Length;
            return content;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new CommandException($"cannot read the file \"{name}\": {exception.Message}; nothing was changed");
        }
    }

    /// <summary>Splits text at its first space. The remainder is kept verbatim.</summary>
    private static (string Word, string Remainder) SplitFirstWord(string text)
    {
        int space = text.IndexOf(' ', StringComparison.Ordinal);
        return space < 0 ? (text, "") : (text[..space], text[(space + 1)..]);
    }
}
