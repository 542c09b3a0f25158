using System.Text;
using Orleans.Doozer;

namespace Doozer.Cli.Importing;

/// <summary>
/// Reads a <c>.env</c> file in the syntax of Docker Compose, and maps its variables to keys as <c>AddEnvironmentVariables</c>
/// does. Only the file's own variables are expanded, so the result does not depend on the environment of this process.
/// </summary>
/// <remarks>
/// DotNetEnv 3.2.0 silently misreads ordinary files: <c>A=pa$word1</c> becomes <c>pa</c>, and <c>A="C:\temp"</c> gets a tab. It
/// also takes variables from the process, and rejects <c>Db:Host=x</c> and <c>A=it's</c>.
/// </remarks>
internal sealed class EnvParser(TextReader reader, ImportFile file)
{
    private const string Blanks = " \t";
    private const string UnknownFormat = "the input starts with neither JSON nor NAME=VALUE; 'doozer help import' lists the formats";

    /// <summary>The prefixes that .NET maps to <c>ConnectionStrings</c>, with the provider name that it adds.</summary>
    private static readonly (string Prefix, string? Provider)[] ConnectionStrings =
    [
        ("MYSQLCONNSTR_", "MySql.Data.MySqlClient"), ("SQLAZURECONNSTR_", "System.Data.SqlClient"),
        ("SQLCONNSTR_", "System.Data.SqlClient"),
        ("POSTGRESQLCONNSTR_", "Npgsql"), ("CUSTOMCONNSTR_", null), ("APIHUBCONNSTR_", null), ("DOCDBCONNSTR_", null),
        ("EVENTHUBCONNSTR_", null), ("NOTIFICATIONHUBCONNSTR_", null), ("REDISCACHECONNSTR_", null), ("SERVICEBUSCONNSTR_", null),
    ];

    private readonly Dictionary<string, (int Line, string Value)> variables = new(StringComparer.Ordinal);
    private int line;
    private long expandedCharacters;

    internal void Parse()
    {
        bool hasBareName = false;
        while (ReadLine() is { } text)
        {
            ReadOnlySpan<char> rest = text.AsSpan().TrimStart();
            if (rest is [] or ['#', ..])
            {
                continue;
            }

            int first = line;
            (string name, bool hasValue) = ReadName(ref rest, isIndented: rest.Length < text.Length);
            if (!hasValue)
            {
                // The name is not printed, because the line may be a stray part of a password.
                file.Warn(line, null, "a name without a value is skipped, because the environment is not read");
                foreach ((string key, _) in SettingsOf(name, ""))
                {
                    file.Skip(line, key);
                }

                hasBareName = true;
                continue;
            }

            string value = rest.TrimStart(Blanks) is ['"' or '\'', ..] quoted ? ReadQuoted(name, quoted) : ReadPlain(name, rest);
            if (variables.ContainsKey(name))
            {
                file.Warn(first, name, "is assigned again; the last value is used");
            }
            else if (variables.Count == ImportFile.KeysMax)
            {
                throw ImportFile.TooManyKeys(first);
            }

            variables[name] = (first, value);
        }

        if (hasBareName && variables.Count == 0)
        {
            throw new ImportSyntaxException(1, UnknownFormat);
        }

        foreach ((string name, (int first, string value)) in variables)
        {
            foreach ((string key, string text) in SettingsOf(name, value))
            {
                if (!AzureReferences.TrySkip(first, key, text, file))
                {
                    file.AddSetting(first, key, text);
                }
            }
        }
    }

    private static IEnumerable<(string Key, string Text)> SettingsOf(string name, string value)
    {
        string key = name.Replace("__", $"{SettingFormat.KeyDelimiter}", StringComparison.Ordinal);
        (string? prefix, string? provider) = Array.Find(
            ConnectionStrings, known => key.StartsWith(known.Prefix, StringComparison.OrdinalIgnoreCase));
        key = prefix is null ? key : $"ConnectionStrings{SettingFormat.KeyDelimiter}{key[prefix.Length..]}";
        yield return (key, value);
        if (provider is not null)
        {
            yield return ($"{key}_ProviderName", provider);
        }
    }

    private string? ReadLine()
    {
        line++;
        return reader.ReadLine();
    }

    /// <summary>Reads <c>NAME=</c>, <c>NAME: </c> or a line that has only a name.</summary>
    private (string Name, bool HasValue) ReadName(ref ReadOnlySpan<char> rest, bool isIndented)
    {
        if (rest is ['e', 'x', 'p', 'o', 'r', 't', ' ' or '\t', .. var exported] && exported.TrimStart(Blanks) is not ['=', ..])
        {
            rest = exported.TrimStart(Blanks);
        }

        int length = 0;
        while (length < rest.Length && IsNameCharacter(rest[length]))
        {
            length++;
        }

        string name = rest[..length].ToString();
        rest = rest[length..];
        if (name.Length > 0 && rest.TrimStart(Blanks) is ['=', .. var value])
        {
            rest = value;
            return (name, true);
        }

        bool isWord = name is [var initial, ..] && (char.IsLetter(initial) || initial == '_');
        if (isWord && name.EndsWith(':') && rest is [] or [' ' or '\t', ..])
        {
            return isIndented
                ? throw new ImportSyntaxException(
                    line, "an indented 'NAME: VALUE' looks like nested YAML; convert the file to JSON, or write NAME=VALUE")
                : (name[..^1], true);
        }

        if (isWord && !name.Contains(':', StringComparison.Ordinal) && IsEndOfValue(rest))
        {
            return (name, false);
        }

        throw new ImportSyntaxException(
            line, line == 1 ? UnknownFormat : "expected NAME=VALUE, with only letters, digits and _ . - : [ ] in NAME");
    }

    private static bool IsNameCharacter(char character) =>
        char.IsLetterOrDigit(character) || character is '_' or '.' or '-' or ':' or '[' or ']';

    private string ReadPlain(string name, ReadOnlySpan<char> rest)
    {
        if (rest is [' ' or '\t', ..] && rest.TrimStart(Blanks) is ['#', not (' ' or '\t'), ..])
        {
            file.Reject(line, name, "would be empty, because ' #' starts a comment; quote the value, or add a space after the #");
        }

        for (int index = 0; index < rest.Length; index++)
        {
            if (rest[index..] is [' ' or '\t', '#', ..])
            {
                rest = rest[..index];
                break;
            }
        }

        var value = new StringBuilder();
        for (rest = rest.Trim(Blanks); rest.IndexOf('$') is >= 0 and var dollar;)
        {
            value.Append(rest[..dollar]);
            rest = rest[dollar..];
            value.Append(ReadDollar(name, ref rest));
        }

        return value.Append(rest).ToString();
    }

    private string ReadQuoted(string name, ReadOnlySpan<char> rest)
    {
        (int first, char quote) = (line, rest[0]);
        var value = new StringBuilder();
        rest = rest[1..];
        bool hasDrive = rest is [var drive, ':', '\\', ..] && char.IsAsciiLetter(drive);
        bool hasLiteralBackslash = false;
        (int Line, char Letter, bool IsInPath)? control = null;
        while (!rest.StartsWith(quote))
        {
            if (rest.IsEmpty)
            {
                rest = ReadLine() ?? throw new ImportSyntaxException(first, $"the value of {name} has no closing {quote}");
                value.Append('\n');
            }
            else if (quote == '\'' && rest is ['\\', '\'', .. var after] && !IsEndOfValue(after))
            {
                // At the end of a line, the quote closes a value such as 'C:\data\'.
                value.Append(quote);
                rest = after;
            }
            else if (quote == '"' && rest is ['$', ..])
            {
                value.Append(ReadDollar(name, ref rest));
            }
            else if (quote == '"' && rest is ['\\', 'n' or 'r' or 't' or '"' or '\\' or '$', ..])
            {
                if (control is null && char.IsAsciiLetter(rest[1]))
                {
                    control = (line, rest[1], LooksLikePath(value.ToString(), rest));
                }

                value.Append(rest[1] switch { 'n' => '\n', 'r' => '\r', 't' => '\t', var literal => literal });
                rest = rest[2..];
            }
            else
            {
                hasLiteralBackslash |= rest[0] == '\\';
                value.Append(rest[0]);
                rest = rest[1..];
            }
        }

        if (control is { } escape && (hasDrive || hasLiteralBackslash))
        {
            string cause = hasDrive ? "looks like a Windows path" : "has a backslash that is not an escape";
            file.Reject(escape.Line, name, $@"{cause}, but \{escape.Letter} is an escape in double quotes; use single quotes");
        }
        else if (control is { IsInPath: true } suspect)
        {
            file.Reject(suspect.Line, name, $@"looks like a path, but \{suspect.Letter} is read as an escape; use single quotes");
        }

        return IsEndOfValue(rest[1..])
            ? value.ToString()
            : throw new ImportSyntaxException(
                first, $"text follows the closing {quote} of {name} on line {line}; check the quotes");
    }

    private static bool IsEndOfValue(ReadOnlySpan<char> rest) => rest.TrimStart(Blanks) is [] or ['#', ..];

    /// <summary>Guesses whether the backslash that starts <paramref name="rest"/> is meant as a directory separator.</summary>
    private static bool LooksLikePath(string before, ReadOnlySpan<char> rest) =>
        rest is [_, var letter, var next, ..] && char.IsLetterOrDigit(next)
        && (letter != 'n' || before is "" or "." or ".." or "~" or ['%', .., '%'] or [.., '=' or ' ', _, ':']
            || before.Contains('\\', StringComparison.Ordinal));

    /// <summary>
    /// Reads what a dollar sign starts, and returns its text. Some readers of .env files expand variables and others do not:
    /// <c>${</c> is surely meant to be expanded, but <c>$x</c> and <c>$$</c> may be in a password.
    /// </summary>
    private string ReadDollar(string name, ref ReadOnlySpan<char> rest)
    {
        rest = rest[1..];
        if (rest is ['{', ..])
        {
            int end = rest.IndexOf('}');
            if (end < 0)
            {
                throw new ImportSyntaxException(line, $"the value of {name} has ${{ without }}; single-quote it to keep the text");
            }

            ReadOnlySpan<char> reference = rest[1..end];
            rest = rest[(end + 1)..];
            return Expand(name, reference);
        }

        if (rest is ['$', ..])
        {
            rest = rest[1..];
            file.Reject(line, name, "contains $$, which only some tools read as one $; write the exact value in single quotes");
        }
        else if (rest is [var next, ..] && (char.IsAsciiLetter(next) || next is '_' or '('))
        {
            file.Reject(line, name, "contains a $, which only some tools expand; write ${NAME}, or single-quote the exact value");
        }

        return "$";
    }

    /// <summary>Evaluates <c>NAME</c>, <c>NAME-default</c> or <c>NAME:-default</c> with the variables of earlier lines.</summary>
    private string Expand(string name, ReadOnlySpan<char> reference)
    {
        int dash = reference.IndexOf('-');
        ReadOnlySpan<char> variable = dash < 0 ? reference : reference[..dash];
        bool replacesEmpty = dash >= 0 && variable.EndsWith(':');
        string? value = variables.GetValueOrDefault((replacesEmpty ? variable[..^1] : variable).ToString()).Value;
        bool hasDefault = dash > 0 && !variable.ContainsAny('?', '+') && !reference.ContainsAny('$', '\\');
        if (hasDefault && (value is null || (replacesEmpty && value.Length == 0)))
        {
            file.Warn(line, name, "gets the default of its ${...}, because the environment is not read");
            return reference[(dash + 1)..].ToString();
        }

        if (value is null || (dash >= 0 && !hasDefault))
        {
            file.Reject(
                line,
                name,
                "contains ${...} that is not an earlier variable of this file; write the value out, or single-quote it to keep it");
            return "";
        }

        // Each line can multiply the length of the one before it.
        expandedCharacters += value.Length;
        return expandedCharacters <= ImportFile.BytesMax
            ? value
            : throw new ImportSyntaxException(
                line, $"the variables expand to more than {ImportFile.BytesMax >> 20} MiB; write the values out");
    }
}
