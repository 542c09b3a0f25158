using System.Text.Json;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>One key-value of Azure App Configuration. An empty label means that it has none.</summary>
internal sealed record AzureItem(int Line, string Key, string? Value, string Label, string ContentType);

/// <summary>Reads a KVSet file or the output of <c>az appconfig kv list</c>, and selects its key-values by label.</summary>
internal static class AzureParser
{
    internal const string Items = "items";
    internal const string NextLink = "@nextLink";

    /// <summary>Azure's own notation for key-values without a label.</summary>
    private const string NoLabel = @"\0";
    private const int LabelsShown = 10;
    private const string NotAzure =
        "expected an Azure App Configuration export, a list of objects with \"key\" and \"value\" that may be in \"items\"";

    /// <summary>Adds the settings with the given comma-separated labels. A later label overrides an earlier one.</summary>
    internal static void Parse(ReadOnlySpan<byte> text, string? labels, ImportFile file)
    {
        ILookup<string, AzureItem> byLabel = ReadItems(text).ToLookup(item => item.Label, StringComparer.Ordinal);
        var selected = new Dictionary<string, AzureItem>(StringComparer.OrdinalIgnoreCase);
        string[] wanted = SelectLabels(byLabel, labels);
        foreach (AzureItem item in wanted.SelectMany(label => byLabel[label]))
        {
            if (selected.TryGetValue(item.Key, out AzureItem? other) && other.Label == item.Label)
            {
                file.Reject(item.Line, item.Key, $"has the same key and label as line {other.Line}; remove one");
            }

            selected[item.Key] = item;
        }

        // A JSON value becomes several settings, so key-values with different keys can override each other too.
        var settings = new AzureSettings(file);
        foreach (string label in wanted)
        {
            List<AzureItem> items = [.. selected.Values.Where(item => item.Label == label)];
            file.Override(() => items.ForEach(settings.Add));
        }
    }

    private static string[] SelectLabels(ILookup<string, AzureItem> byLabel, string? labels)
    {
        string[] present = [.. byLabel.Select(group => group.Key).Order(StringComparer.Ordinal)];
        string shown = string.Join(", ", present.Take(LabelsShown).Select(Show));
        if (labels is null)
        {
            return present.Length <= 1 ? present : throw new CommandException(
                $"the export has {present.Length} labels ({shown}), and nothing was written; choose one with --label, "
                + $"or several in rising priority, as in --label '{NoLabel},prod'");
        }

        string[] wanted = [.. labels.Split(',').Select(label => label == NoLabel ? "" : label).Distinct()];
        return Array.Find(wanted, label => !byLabel.Contains(label)) is { } missing
            ? throw new CommandException(
                $"the export has no key with the label {Show(missing)}, and nothing was written; choose from: {shown}")
            : wanted;
    }

    private static string Show(string label) => $"'{(label.Length == 0 ? NoLabel : ServerError.Printable(label))}'";

    private static List<AzureItem> ReadItems(ReadOnlySpan<byte> text)
    {
        var json = new JsonCursor(text);
        List<AzureItem> items = json.Next() == JsonTokenType.StartObject ? ReadEnvelope(ref json) : ReadList(ref json);
        json.Next();
        return items;
    }

    private static List<AzureItem> ReadEnvelope(ref JsonCursor json)
    {
        List<AzureItem>? items = null;
        for (; json.NextProperty() is { } name; json.Skip())
        {
            if (name == Items)
            {
                items = ReadList(ref json);
            }
            else if (name == NextLink && json.Token == JsonTokenType.String)
            {
                throw json.Error($"the export is incomplete (\"{NextLink}\"); use 'az appconfig kv list --all'");
            }
        }

        return items ?? throw json.Error(NotAzure);
    }

    private static List<AzureItem> ReadList(ref JsonCursor json)
    {
        var items = new List<AzureItem>();
        bool isArray = json.Token == JsonTokenType.StartArray;
        while (isArray && json.Next() == JsonTokenType.StartObject)
        {
            if (items.Count == ImportFile.KeysMax)
            {
                throw ImportFile.TooManyKeys(json.Line);
            }

            items.Add(ReadItem(ref json));
        }

        return json.Token == JsonTokenType.EndArray ? items : throw json.Error(NotAzure);
    }

    private static AzureItem ReadItem(ref JsonCursor json)
    {
        var item = new AzureItem(json.Line, "", null, "", "");
        bool hasValue = false;
        for (; json.NextProperty() is { } field; json.Skip())
        {
            // The REST API and the KVSet file write content_type, and the Azure CLI writes contentType.
            switch (field.ToUpperInvariant())
            {
                case "KEY":
                    item = item with { Line = json.Line, Key = ReadText(ref json, field) ?? "" };
                    break;
                case "VALUE":
                    item = item with { Value = ReadText(ref json, field) };
                    hasValue = true;
                    break;
                case "LABEL":
                    item = item with { Label = ReadText(ref json, field) ?? "" };
                    break;
                case "CONTENT_TYPE" or "CONTENTTYPE":
                    item = item with { ContentType = ReadText(ref json, field) ?? "" };
                    break;
            }
        }

        return item.Key.Length > 0 && hasValue ? item : throw new ImportSyntaxException(item.Line, NotAzure);
    }

    private static string? ReadText(ref JsonCursor json, string field) => json.Token switch
    {
        JsonTokenType.Null => null,
        JsonTokenType.String or JsonTokenType.Number => json.GetText(),
        _ => throw json.Error($"\"{field}\" is not text; write it as a JSON string"),
    };
}
