using System.Text;
using Orleans.Doozer;

namespace Doozer.Cli.Importing;

/// <summary>
/// Reads a <c>.env</c> file in the syntax of Docker Compose, and maps its variables to keys as <c>AddEnvironmentVariables</c>
/// does. Variables are never expanded, so the result does not depend on the environment of this process.
/// </summary>
internal sealed class EnvParser(TextReader reader, ImportFile file)
{
    private const string Blanks = " \t";

    /// <summary>The prefixes that .NET maps to <c>ConnectionStrings</c>, with the provider name that it adds.</summary>
    private static readonly (string Prefix, string? Provider)[] ConnectionStrings =
    [
        ("MYSQLCONNSTR_", "MySql.Data.MySqlClient"), ("SQLAZURECONNSTR_", "System.Data.SqlClient"),
        ("SQLCONNSTR_", "System.Data.SqlClient"),
        ("POSTGRESQLCONNSTR_", "Npgsql"), ("CUSTOMCONNSTR_", null), ("APIHUBCONNSTR_", null), ("DOCDBCONNSTR_", null),
        ("EVENTHUBCONNSTR_", null), ("NOTIFICATIONHUBCONNSTR_", null), ("REDISCACHECONNSTR_", null), ("SERVICEBUSCONNSTR_", null),
    ];

    private int line;

    internal void Parse()
    {
        var variables = new Dictionary<string, (int Line, string Value)>(StringComparer.Ordinal);
        while (ReadLine() is { } text)
        {
            ReadOnlySpan<char> rest = text.AsSpan().TrimStart();
            if (rest is [] or ['#', ..])
            {
                continue;
            }

            int first = line;
            string name = ReadName(ref rest);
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

        foreach ((string name, (int first, string value)) in variables)
        {
            Add(first, name.Replace("__", $"{SettingFormat.KeyDelimiter}", StringComparison.Ordinal), value);
        }
    }

    private void Add(int first, string key, string value)
    {
        (string? prefix, string? provider) = Array.Find(
            ConnectionStrings, known => key.StartsWith(known.Prefix, StringComparison.OrdinalIgnoreCase));
        key = prefix is null ? key : $"ConnectionStrings{SettingFormat.KeyDelimiter}{key[prefix.Length..]}";
        file.AddSetting(first, key, value);
        if (provider is not null)
        {
            file.AddSetting(first, $"{key}_ProviderName", provider);
        }
    }

    private string? ReadLine()
    {
        line++;
        return reader.ReadLine();
    }

    /// <summary>Reads up to and including the equals sign.</summary>
    private string ReadName(ref ReadOnlySpan<char> rest)
    {
        int equals = rest.IndexOf('=');
        ReadOnlySpan<char> start = rest[..Math.Max(equals, 0)].TrimEnd(Blanks);
        string name = (start is ['e', 'x', 'p', 'o', 'r', 't', ' ' or '\t', .. var exported]
            ? exported.TrimStart(Blanks)
            : start).ToString();
        rest = rest[(equals + 1)..];
        return name.Length > 0 && name.All(character => char.IsLetterOrDigit(character) || character is '_' or '.' or '-' or ':')
            ? name
            : throw new ImportSyntaxException(line, line == 1
                ? "the input starts with neither JSON nor NAME=VALUE; 'doozer help import' lists the formats"
                : "expected NAME=VALUE, with only letters, digits and _ . - : in NAME");
    }

    private string ReadPlain(string name, ReadOnlySpan<char> rest)
    {
        for (int index = 0; index < rest.Length; index++)
        {
            if (rest[index..] is [' ' or '\t', '#', ..])
            {
                rest = rest[..index];
                break;
            }

            CheckExpansion(name, rest[index..]);
        }

        return rest.Trim(Blanks).ToString();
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
                if (quote == '"')
                {
                    CheckExpansion(name, rest);
                }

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
            file.Warn(suspect.Line, name, $@"looks like a path, but \{suspect.Letter} is read as an escape; use single quotes");
        }

        return rest[1..].TrimStart(Blanks) is [] or ['#', ..]
            ? value.ToString()
            : throw new ImportSyntaxException(
                first, $"text follows the closing {quote} of {name} on line {line}; check the quotes");
    }

    /// <summary>Guesses whether the backslash that starts <paramref name="rest"/> is meant as a directory separator.</summary>
    private static bool LooksLikePath(string before, ReadOnlySpan<char> rest) =>
        rest is [_, var letter, var next, ..] && char.IsLetterOrDigit(next)
        && (letter != 'n' || before is "" or "." or ".." or "~" or ['%', .., '%'] or [.., '=' or ' ', _, ':']
            || before.Contains('\\', StringComparison.Ordinal));

    // Some readers of .env files expand variables and others do not. '${' is surely meant to be expanded; '$x' may be in a
    // password.
    private void CheckExpansion(string name, ReadOnlySpan<char> rest)
    {
        if (rest is ['$', '{', ..])
        {
            file.Reject(
                line, name, "contains ${...}, which is not expanded; write the value out, or single-quote it to keep the text");
        }
        else if (rest is ['$', var next, ..] && (char.IsAsciiLetter(next) || next is '_' or '$' or '('))
        {
            file.Warn(line, name, "contains a $, which is imported as text and not expanded");
        }
    }
}
