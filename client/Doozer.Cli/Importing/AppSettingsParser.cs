using System.Globalization;
using System.Runtime.InteropServices;
using System.Text.Json;
using Orleans.Doozer;

namespace Doozer.Cli.Importing;

/// <summary>
/// Flattens <c>appsettings.json</c> into the keys and values that <c>AddJsonFile</c> gives it. An import lists every problem with
/// its line, which that provider does not report, so it is the tests' reference rather than a dependency.
/// </summary>
internal static class AppSettingsParser
{
    internal static void Parse(ReadOnlySpan<byte> text, ImportFile file)
    {
        var json = new JsonCursor(text);
        if (json.Next() != JsonTokenType.StartObject)
        {
            throw json.Error("appsettings.json must be a JSON object");
        }

        ReadValue(ref json, null, file, null);
        json.Next();
    }

    /// <summary>Flattens JSON that is the value of <paramref name="key"/> on one line of another file.</summary>
    internal static void ParseEmbedded(JsonElement value, string key, int line, ImportFile file)
    {
        var json = new JsonCursor(JsonMarshal.GetRawUtf8Value(value));
        json.Next();
        ReadValue(ref json, key, file, line);
    }

    private static void ReadValue(ref JsonCursor json, string? key, ImportFile file, int? outerLine)
    {
        int line = outerLine ?? json.Line;
        if (key?.Length > DoozerPath.DefaultMaxLength)
        {
            file.Reject(line, key, $"is longer than {DoozerPath.DefaultMaxLength} characters; shorten it");
            json.Skip();
            return;
        }

        // Embedded JSON has a content type, which would have marked it as a reference.
        if (key is not null && outerLine is null && AzureReferences.TrySkip(ref json, key, file))
        {
            return;
        }

        int children = 0;
        string? value = null;
        switch (json.Token)
        {
            case JsonTokenType.StartObject:
                for (; json.NextProperty() is { } name; children++)
                {
                    ReadValue(ref json, Combine(key, name), file, outerLine);
                }

                break;
            case JsonTokenType.StartArray:
                for (; json.Next() != JsonTokenType.EndArray; children++)
                {
                    ReadValue(ref json, Combine(key, children.ToString(CultureInfo.InvariantCulture)), file, outerLine);
                }

                value = "";
                break;
            case JsonTokenType.True or JsonTokenType.False:
                value = json.Token == JsonTokenType.True ? bool.TrueString : bool.FalseString;
                break;
            case JsonTokenType.String or JsonTokenType.Number:
                value = json.GetText();
                break;
        }

        if (key is null || children > 0)
        {
            return;
        }

        if (value is null)
        {
            file.AddNull(line, key);
        }
        else
        {
            file.AddSetting(line, key, value);
        }
    }

    private static string Combine(string? section, string name) =>
        section is null ? name : $"{section}{SettingFormat.KeyDelimiter}{name}";
}
