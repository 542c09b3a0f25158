using System.Globalization;
using System.Text;
using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>Parses the input of <c>txn</c>, which has one line for each condition, change and read.</summary>
internal static class TransactionText
{
    internal static TransactionCall Parse(ByteString text)
    {
        var call = new TransactionCall();
        RepeatedField<TransactionWrite> writes = call.Then;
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

            if (word == "else" && rest.Length == 0 && writes == call.Then)
            {
                writes = call.Otherwise;
                continue;
            }

            (string path, string value) = SplitFirstWord(rest);
            bool isKnown = path.Length > 0 && word switch
            {
                "if" => TryAdd(call.Compares, path, value),
                "read" => value.Length == 0 && Add(call.Reads, path),
                "del" => value.Length == 0 && Add(writes, new TransactionWrite { Kind = (int)WriteKind.Delete, Path = path }),
                "set" => Add(writes, Write(WriteKind.Set, path, ByteString.CopyFromUtf8(value))),
                "set-file" => Add(writes, Write(WriteKind.Set, path, ReadFile(value, ref remainingBytes))),
                "append" => Add(writes, Write(WriteKind.Append, path, ByteString.CopyFromUtf8(value))),
                _ => false,
            };
            if (!isKnown)
            {
                // The line may be part of a password, so the error does not echo it.
                throw new CommandException(
                    $"line {number} is not a valid transaction statement; nothing was changed; "
                    + "a multi-line value needs set-file; see 'doozer help txn'");
            }

            if (call.Compares.Count + call.Then.Count + call.Otherwise.Count + call.Reads.Count > DoozerTransaction.MaxParts)
            {
                throw new CommandException(
                    $"line {number}: the transaction has too many conditions, changes and reads; at most "
                    + $"{DoozerTransaction.MaxParts} are allowed; nothing was changed; split it, or use 'doozer load'");
            }
        }

        return call;
    }

    private static bool TryAdd(RepeatedField<TransactionCompare> compares, string path, string condition)
    {
        (string word, string rest) = SplitFirstWord(condition);
        TransactionCompare? compare = (word, rest) switch
        {
            ("exists", "") => new() { Kind = (int)CompareKind.Exists },
            ("missing", "") => new() { Kind = (int)CompareKind.At, Revision = DoozerRevision.Missing },
            ("is", _) => new() { Kind = (int)CompareKind.Value, Value = ByteString.CopyFromUtf8(rest) },
            ("at", _) when long.TryParse(rest, NumberStyles.None, CultureInfo.InvariantCulture, out long revision) =>
                new() { Kind = (int)CompareKind.At, Revision = revision },
            _ => null,
        };
        if (compare is null)
        {
            return false;
        }

        compare.Path = path;
        return Add(compares, compare);
    }

    private static bool Add<T>(RepeatedField<T> list, T part)
    {
        list.Add(part);
        return true;
    }

    private static TransactionWrite Write(WriteKind kind, string path, ByteString value) =>
        new() { Kind = (int)kind, Path = path, Value = value };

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
