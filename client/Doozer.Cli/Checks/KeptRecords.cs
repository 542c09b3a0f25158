using System.Text.Json;
using Doozer.Cli.Copies;
using Orleans.Doozer;

namespace Doozer.Cli.Checks;

/// <summary>
/// Keeps a load from replacing the records of a grain storage. They describe the silos of their own store, and two stores differ
/// in them even with the same application, because no value is encrypted to the same bytes twice.
/// </summary>
internal sealed class KeptRecords(ValueCodec codec, Mistakes mistakes)
{
    internal int Count { get; private set; }

    /// <summary>Counts a record that differs, and reports each member whose loaded values would be lost.</summary>
    internal void Add(TreeFile loaded, DoozerEntry stored)
    {
        Count++;
        var theirs = TryReadNames(loaded.Path, loaded.Value.Memory);
        var ours = TryReadNames(stored.Path, stored.Value);
        if (theirs is null || ours is null)
        {
            return;
        }

        foreach ((NumberedMember member, string name) in ours.FindUnknownNames(theirs))
        {
            mistakes.Add(TerminalText.EscapeLine(
                $"the input stores the member with the ID {member.Id} as '{name}', but {stored.Path} records it as "
                + $"'{member.Name}', so the silos would lose its values; deploy a build with the input's name, and delete that file"));
        }
    }

    private MemberRecord? TryReadNames(string path, ReadOnlyMemory<byte> value)
    {
        try
        {
            return MemberRecord.Parse(codec.Decode(path, value).Span);
        }
        catch (Exception exception) when (exception is JsonException or ValueCodecException)
        {
            // A load needs no key, and the record of the encryption has no names. The command reports the record as kept.
            return null;
        }
    }
}
