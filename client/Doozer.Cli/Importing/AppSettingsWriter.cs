using System.Buffers;
using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Unicode;
using Doozer.Cli.Copies;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>Writes a directory as an <c>appsettings.json</c> that gives .NET the same settings as the directory does.</summary>
internal static class AppSettingsWriter
{
    /// <summary>Returns the document as UTF-8.</summary>
    /// <param name="directory">The directory.</param>
    /// <param name="files">The files below it.</param>
    /// <param name="warn">Receives a line for each file that another file hides.</param>
    /// <exception cref="CommandException">A file is binary.</exception>
    internal static ReadOnlyMemory<byte> Write(string directory, IEnumerable<TreeFile> files, Action<string> warn)
    {
        // As in the configuration provider, the last of several files with one key is used.
        var settings = new Dictionary<string, TreeFile>(StringComparer.OrdinalIgnoreCase);
        foreach (TreeFile file in files.OrderBy(file => file.Path, StringComparer.Ordinal))
        {
            string key = SettingFormat.KeyOf(directory, file.Path);
            if (settings.Remove(key, out TreeFile? hidden))
            {
                warn($"{hidden.Path} is left out, because {file.Path} is the same setting in .NET and overrides it");
            }

            settings.Add(key, file);
        }

        var root = new Section();
        foreach (TreeFile file in settings.Values)
        {
            root.Add(file.Path[directory.Length..].TrimStart('/'), TextOf(file));
        }

        // The default encoder escapes for HTML, which makes connection strings and non-English text unreadable.
        var buffer = new ArrayBufferWriter<byte>();
        var options = new JsonWriterOptions
        {
            Indented = true,
            NewLine = "\n",
            Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
        };
        using (var json = new Utf8JsonWriter(buffer, options))
        {
            WriteObject(json, root);
        }

        buffer.Write("\n"u8);
        return buffer.WrittenMemory;
    }

    // Decoding replaces invalid bytes, and the export would lose them. Applications read UTF-16 that has a byte order mark.
    private static string TextOf(TreeFile file) =>
        Utf8.IsValid(file.Value.Span) || file.Value.Span is [0xff, 0xfe, ..] or [0xfe, 0xff, ..]
            ? SettingFormat.TextOf(file.Value.Memory)
            : throw new CommandException(
                $"cannot export {file.Path}: its value is binary, and JSON holds only text; use 'doozer dump'");

    private static void WriteObject(Utf8JsonWriter json, Section section)
    {
        json.WriteStartObject();
        foreach ((string name, Section child) in section.Children)
        {
            json.WritePropertyName(SettingFormat.KeyOf(DoozerPath.Root, DoozerPath.Root + name));
            WriteValue(json, child);
        }

        json.WriteEndObject();
    }

    private static void WriteValue(Utf8JsonWriter json, Section section)
    {
        IEnumerable<string> indexes = Enumerable.Range(0, section.Children.Count)
            .Select(index => index.ToString(CultureInfo.InvariantCulture));
        if (section.Text is { } text)
        {
            WriteText(json, text);
        }
        else if (indexes.All(section.Children.ContainsKey))
        {
            json.WriteStartArray();
            foreach (string index in indexes)
            {
                WriteValue(json, section.Children[index]);
            }

            json.WriteEndArray();
        }
        else
        {
            WriteObject(json, section);
        }
    }

    // A value loses its quotes only if .NET reads the literal back as the same text: JSON's true is "True", so "true" stays a
    // string.
    private static void WriteText(Utf8JsonWriter json, string text)
    {
        if (text == bool.TrueString || text == bool.FalseString)
        {
            json.WriteBooleanValue(text == bool.TrueString);
        }
        else if (decimal.TryParse(
                text, NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture,
                out decimal number)
            && number.ToString(CultureInfo.InvariantCulture) == text)
        {
            json.WriteNumberValue(number);
        }
        else
        {
            json.WriteStringValue(text);
        }
    }

    /// <summary>A file, or a directory with its entries by their stored names.</summary>
    private sealed class Section
    {
        internal string? Text { get; private init; }

        internal Dictionary<string, Section> Children { get; } = new(StringComparer.Ordinal);

        /// <summary>Adds a file. At the nesting limit, the rest of its path becomes one name with delimiters.</summary>
        internal void Add(string relativePath, string text)
        {
            string[] names = relativePath.Split('/', ImportFile.DepthMax);
            Section section = this;
            foreach (string name in names[..^1])
            {
                section = section.Children.GetValueOrDefault(name) ?? (section.Children[name] = new Section());
            }

            section.Children[names[^1]] = new Section { Text = text };
        }
    }
}
