using System.Text.Json;

namespace Orleans.Doozer;

/// <summary>Describes a state that cannot be deserialized, for the errors of its grain and of the views.</summary>
internal static class StateRepair
{
    private const string DefaultStore = "default";

    private static readonly JsonReaderOptions Tolerant =
        new() { MaxDepth = int.MaxValue, AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    /// <summary>Returns the remedy. Only that for damaged data has a command, which would discard an intact state.</summary>
    public static string Describe(DoozerEntry file, string store, bool isDamaged)
    {
        if (!isDamaged)
        {
            return "If a class was renamed or moved, map its stored name with a SerializationBinder, as 'Change a state class' in "
                + "the providers reference shows; [Alias] does not apply to JSON. Otherwise, check that this build has the classes "
                + "of the value, with [GenerateSerializer]. If the value itself is wrong, follow the runbook 'Repair grain state'";
        }

        // The revision of the last intact write may have left the history, but the state before the damage is as recent as that.
        var option = store == DefaultStore ? "" : $" --store {store}";
        return $"The file is damaged. Undo its last change with 'doozer rollback {file.Path} --to {file.Revision.Value - 1}"
            + $"{option}', or correct or restore it as the runbook 'Repair grain state' shows";
    }

    /// <summary>Describes an exception and its causes on one line.</summary>
    public static string DescribeCause(Exception cause, bool isSecret)
    {
        if (isSecret)
        {
            return $"{cause.GetType().Name} (its message is omitted, because it may quote the state)";
        }

        var text = $"{cause.GetType().Name}: {TerminalText.EscapeLine(cause.Message.TrimEnd('.'))}";
        return cause.InnerException is { } inner ? $"{text} ---> {DescribeCause(inner, isSecret: false)}" : text;
    }

    public static bool IsJson(ReadOnlySpan<byte> plain)
    {
        var reader = new Utf8JsonReader(plain, Tolerant);
        try
        {
            return reader.Read() && reader.TrySkip() && !reader.Read();
        }
        catch (JsonException)
        {
            // The serializer's own exception describes the fault.
            return false;
        }
    }
}
