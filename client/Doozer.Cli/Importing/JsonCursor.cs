using System.Text;
using System.Text.Json;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>
/// Reads JSON with comments and trailing commas, as .NET configuration does, and tracks the line for error messages.
/// </summary>
internal ref struct JsonCursor(ReadOnlySpan<byte> text)
{
    private readonly ReadOnlySpan<byte> text = text;
    private int counted;

    // The reader allows one level more than the limit, so that Next reports the limit in its own words.
    private Utf8JsonReader reader = new(
        text,
        new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true, MaxDepth = ImportFile.DepthMax + 1 });

    /// <summary>The line of the current token.</summary>
    internal int Line { get; private set; } = 1;

    internal readonly JsonTokenType Token => reader.TokenType;

    /// <summary>Moves to the next token; returns <see cref="JsonTokenType.None"/> at the end of the text.</summary>
    internal JsonTokenType Next()
    {
        try
        {
            if (!reader.Read())
            {
                return JsonTokenType.None;
            }
        }
        catch (JsonException exception)
        {
            Line = (int)(exception.LineNumber ?? 0) + 1;
            throw Error($"invalid JSON at column {exception.BytePositionInLine + 1}: {CauseOf(exception)}");
        }

        Line += text[counted..(int)reader.TokenStartIndex].Count((byte)'\n');
        counted = (int)reader.TokenStartIndex;
        return Token is JsonTokenType.StartObject or JsonTokenType.StartArray && reader.CurrentDepth >= ImportFile.DepthMax
            ? throw Error($"the JSON is nested more than {ImportFile.DepthMax} levels deep")
            : Token;
    }

    /// <summary>
    /// Moves to the value of the current object's next property; returns its name, or null at the end of the object.
    /// </summary>
    internal string? NextProperty()
    {
        if (Next() != JsonTokenType.PropertyName)
        {
            return null;
        }

        string name = GetText();
        Next();
        return name;
    }

    /// <summary>Moves to the last token of the current value.</summary>
    internal void Skip()
    {
        int depth = reader.CurrentDepth;
        while (Token is JsonTokenType.StartObject or JsonTokenType.StartArray || reader.CurrentDepth > depth)
        {
            Next();
        }
    }

    /// <summary>Returns the current string, or the current number as it is written.</summary>
    internal string GetText()
    {
        try
        {
            return Token == JsonTokenType.Number ? Encoding.UTF8.GetString(reader.ValueSpan) : reader.GetString() ?? "";
        }
        catch (InvalidOperationException)
        {
            throw Error(@"a \u escape is half of a UTF-16 surrogate pair");
        }
    }

    /// <summary>Decodes the current value as Base64; returns null if it is anything else.</summary>
    internal byte[]? GetBase64() =>
        Token == JsonTokenType.Null ? []
        : Token == JsonTokenType.String && reader.TryGetBytesFromBase64(out byte[]? bytes) ? bytes
        : null;

    internal readonly ImportSyntaxException Error(string cause) => new(Line, cause);

    // The library appends a zero-based position, and may begin by quoting the rest of the file, passwords included.
    private static string CauseOf(JsonException exception)
    {
        string message = exception.Message;
        int position = message.LastIndexOf(" LineNumber:", StringComparison.Ordinal);
        message = position < 0 ? message : message[..position];
        int quoted = message.StartsWith('\'') ? message.LastIndexOf("' is ", StringComparison.Ordinal) : -1;
        return ServerError.Printable(quoted > "'0xFF".Length ? $"the text{message[(quoted + 1)..]}" : message).TrimEnd('.');
    }
}
