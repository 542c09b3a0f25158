using System.Text;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>The formats that <c>doozer import</c> reads.</summary>
internal enum ImportFormat
{
    AppSettings,
    Env,
    Consul,
    Etcd,
    Azure,
}

/// <summary>One key of an input file.</summary>
/// <param name="Line">The line that defines it, counted from 1.</param>
/// <param name="Key">A .NET configuration key, or the key as etcd or Consul stored it.</param>
/// <param name="Value">The bytes to store.</param>
internal sealed record ImportEntry(int Line, string Key, ByteString Value);

/// <summary>The file cannot be read past this point.</summary>
internal sealed class ImportSyntaxException(int line, string cause)
    : CommandException($"line {line}: {cause}; nothing was written");

/// <summary>A parsed input file. It enforces the limits that bound the memory of an import.</summary>
internal sealed class ImportFile(ImportFormat format)
{
    internal const int BytesMax = 128 << 20;
    internal const int KeysMax = 1_000_000;

    /// <summary>The limit of .NET's JSON configuration provider.</summary>
    internal const int DepthMax = 64;

    /// <summary>The number of skipped keys that get a warning of their own.</summary>
    internal const int SkippedKeysShown = 100;

    private readonly List<ImportEntry> entries = [];
    private readonly Dictionary<string, (int Line, string? Key, int Count)> warnings = [];
    private readonly List<string> _skipWarnings = [];
    private int keys;
    private long keyCharacters;

    /// <summary>The values of <c>--format</c>.</summary>
    internal static IReadOnlyDictionary<string, ImportFormat> Formats { get; } = new Dictionary<string, ImportFormat>
    {
        ["appsettings"] = ImportFormat.AppSettings,
        ["env"] = ImportFormat.Env,
        ["consul"] = ImportFormat.Consul,
        ["etcd"] = ImportFormat.Etcd,
        ["azure"] = ImportFormat.Azure,
    };

    /// <summary>Whether the keys are .NET configuration keys, and the values text.</summary>
    internal bool HoldsSettings => format is ImportFormat.AppSettings or ImportFormat.Env or ImportFormat.Azure;

    internal IReadOnlyList<ImportEntry> Entries => entries;

    /// <summary>Settings that are null. A file cannot hold null, so the store must not have them.</summary>
    internal List<string> NullKeys { get; } = [];

    /// <summary>Keys whose value is not imported. Their stored value or section is never deleted.</summary>
    internal List<string> SkippedKeys { get; } = [];

    /// <summary>Whether the source has keys that the input does not name, so that no file is known to be surplus.</summary>
    internal bool HasUnknownKeys { get; set; }

    /// <summary>Whether the positions of listed feature flags come from the source. Azure's flags have no order.</summary>
    internal bool HasFlagPositions => format != ImportFormat.Azure;

    /// <summary>Keys that cannot be imported. Parsing continues after one, so that the user sees them all at once.</summary>
    internal List<(int Line, string Text)> Problems { get; } = [];

    /// <summary>One line for each skipped key, and for each other kind of warning, which names its first key.</summary>
    internal IEnumerable<string> Warnings => _skipWarnings.Concat(warnings.Select(warning =>
        Describe(warning.Value.Line, warning.Value.Key, warning.Key)
        + (warning.Value.Count > 1 ? $" (and {warning.Value.Count - 1} more like it)" : "")));

    /// <summary>Parses a file, detecting its encoding and, unless given, its format.</summary>
    /// <param name="input">The file's content.</param>
    /// <param name="format">The format, or null to detect it.</param>
    /// <param name="labels">The value of <c>--label</c>.</param>
    /// <exception cref="CommandException">The file is malformed or exceeds a limit.</exception>
    internal static ImportFile Parse(ReadOnlyMemory<byte> input, ImportFormat? format = null, string? labels = null)
    {
        ReadOnlySpan<byte> text = InputText.Read(input).Span;
        if (text.Trim(" \t\r\n"u8).IsEmpty)
        {
            throw new CommandException("the input is empty; nothing was written");
        }

        string? doubt = null;
        format ??= FormatDetector.Detect(text, out doubt);
        if (labels is not null && format != ImportFormat.Azure)
        {
            throw new CommandException(
                "--label applies only to an Azure App Configuration export, and the input is not read as one; "
                + "remove --label, or add --format azure");
        }

        var file = new ImportFile(format.Value);
        if (doubt is not null)
        {
            file.Warn(1, null, doubt);
        }

        switch (format)
        {
            case ImportFormat.AppSettings:
                AppSettingsParser.Parse(text, file);
                break;
            case ImportFormat.Env:
                new EnvParser(new StringReader(Encoding.UTF8.GetString(text)), file).Parse();
                break;
            case ImportFormat.Consul:
                ExportParser.ParseConsul(text, file);
                break;
            case ImportFormat.Azure:
                AzureParser.Parse(text, labels, file);
                break;
            default:
                ExportParser.ParseEtcd(text, file);
                break;
        }

        return file;
    }

    /// <summary>Formats a remark about a key. It never includes the value, which may be a password.</summary>
    internal static string Describe(int line, string? key, string text) =>
        key is null ? $"line {line}: {text}" : $"line {line}: '{ServerError.Printable(key)}' {text}";

    internal static ImportSyntaxException TooManyKeys(int line) =>
        new(line, $"the limit of {KeysMax} keys or {BytesMax >> 20} MiB of key names is exceeded; split the file");

    internal void Add(int line, string key, ByteString value)
    {
        Count(line, key);
        entries.Add(new(line, key, value));
    }

    internal void AddSetting(int line, string key, string text) =>
        Add(line, key, UnsafeByteOperations.UnsafeWrap(SettingFormat.ValueOf(text)));

    internal void AddNull(int line, string key)
    {
        Count(line, key);
        NullKeys.Add(key);
    }

    internal void Skip(int line, string key, string warning)
    {
        Skip(line, key);
        if (_skipWarnings.Count < SkippedKeysShown)
        {
            _skipWarnings.Add(Describe(line, key, warning));
        }
        else
        {
            Warn(line, key, warning);
        }
    }

    internal void Skip(int line, string key)
    {
        Count(line, key);
        SkippedKeys.Add(key);
    }

    /// <summary>Runs <paramref name="add"/>, whose settings override earlier ones that have the same key.</summary>
    internal void Override(Action add)
    {
        ImportEntry[] earlierEntries = [.. entries];
        string[] earlierNulls = [.. NullKeys];
        string[] earlierSkipped = [.. SkippedKeys];
        entries.Clear();
        NullKeys.Clear();
        SkippedKeys.Clear();
        add();

        var added = new HashSet<string>(
            [.. entries.Select(entry => entry.Key), .. NullKeys, .. SkippedKeys], StringComparer.OrdinalIgnoreCase);
        entries.InsertRange(0, [.. earlierEntries.Where(entry => !added.Contains(entry.Key))]);
        NullKeys.AddRange(earlierNulls.Where(key => !added.Contains(key)));
        SkippedKeys.AddRange(earlierSkipped.Where(key => !added.Contains(key)));
    }

    internal void Reject(int line, string key, string problem)
    {
        Count(line, key);
        Problems.Add((line, Describe(line, key, problem)));
    }

    internal void Warn(int line, string? key, string warning) =>
        warnings[warning] = warnings.TryGetValue(warning, out var first)
            ? first with { Count = first.Count + 1 }
            : (line, key, 1);

    /// <summary>
    /// Counts a key against the limits. Nested JSON repeats a section's name in every key, so the file size is no bound.
    /// </summary>
    internal void Count(int line, string key)
    {
        keyCharacters += key.Length;
        if (++keys > KeysMax || keyCharacters > BytesMax)
        {
            throw TooManyKeys(line);
        }
    }
}
