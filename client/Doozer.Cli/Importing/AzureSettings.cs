using System.Runtime.InteropServices;
using System.Text.Json;

namespace Doozer.Cli.Importing;

/// <summary>Converts key-values of Azure App Configuration to .NET settings, according to their content type.</summary>
internal sealed class AzureSettings(ImportFile file)
{
    private const string FlagType = "application/vnd.microsoft.appconfig.ff+json";

    private int listedFlags;

    internal void Add(AzureItem item)
    {
        if (AzureReferences.TrySkip(item, file))
        {
            return;
        }

        if (item.Value is null)
        {
            file.AddNull(item.Line, item.Key);
            return;
        }

        string type = item.ContentType.Split(';')[0].Trim().ToLowerInvariant();
        bool isJson = type == "application/json" || type.EndsWith("+json", StringComparison.Ordinal);
        using JsonDocument? document = isJson ? TryParse(item.Value) : null;
        if (type == FlagType)
        {
            AddFlag(item, document?.RootElement ?? default);
        }
        else if (document is not null)
        {
            AppSettingsParser.ParseEmbedded(document.RootElement, item.Key, item.Line, file);
        }
        else
        {
            AddText(item, item.Value, isJson);
        }
    }

    private static JsonDocument? TryParse(string text)
    {
        try
        {
            return JsonDocument.Parse(text, new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true });
        }
        catch (JsonException)
        {
            // The caller reports the key. The exception's message may quote the value, which may be a password.
            return null;
        }
    }

    /// <summary>Returns a property, or an undefined element if there is none.</summary>
    private static JsonElement Find(JsonElement parent, string name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out JsonElement value) ? value : default;

    private static bool HasContent(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Array => value.GetArrayLength() > 0,
        JsonValueKind.Object => value.GetPropertyCount() > 0,
        _ => value.ValueKind is not (JsonValueKind.Undefined or JsonValueKind.Null),
    };

    private static string TextOf(JsonElement text)
    {
        // Unlike JsonElement, the cursor reports half a surrogate pair as an error in the input.
        var json = new JsonCursor(JsonMarshal.GetRawUtf8Value(text));
        json.Next();
        return json.GetText();
    }

    /// <summary>Reads the property <c>enabled</c>, which Azure's provider also accepts as text.</summary>
    private bool IsEnabled(AzureItem item, JsonElement parent)
    {
        JsonElement value = Find(parent, "enabled");
        if (value.ValueKind == JsonValueKind.String && bool.TryParse(TextOf(value), out bool isEnabled))
        {
            return isEnabled;
        }

        if (value.ValueKind is not (JsonValueKind.True or JsonValueKind.False or JsonValueKind.Undefined))
        {
            file.Warn(item.Line, item.Key, "has an \"enabled\" that is neither true nor false, and enables nothing; correct it");
        }

        return value.ValueKind == JsonValueKind.True;
    }

    private void AddText(AzureItem item, string text, bool shouldBeJson)
    {
        file.AddSetting(item.Line, item.Key, text);
        if (shouldBeJson)
        {
            file.Warn(item.Line, item.Key, "has a JSON content type but is not valid JSON, so it is imported as text");
        }
    }

    /// <summary>Adds a flag in one of the two schemas that Microsoft.FeatureManagement reads.</summary>
    private void AddFlag(AzureItem item, JsonElement flag)
    {
        if (Find(flag, "id") is not { ValueKind: JsonValueKind.String } id)
        {
            file.Reject(item.Line, item.Key, "is a feature flag, but its value is not a JSON object with an \"id\"; correct it");
            return;
        }

        bool isEnabled = IsEnabled(item, flag);

        // Only the schema that Azure itself stores can express variants and telemetry.
        bool hasTelemetry = IsEnabled(item, Find(flag, "telemetry"));
        if (hasTelemetry || HasContent(Find(flag, "variants")) || HasContent(Find(flag, "allocation")))
        {
            AddJson(item, $"{FeatureFlags.List}:{listedFlags++}", flag);
            return;
        }

        string key = $"{FeatureFlags.Section}:{TextOf(id)}";
        JsonElement conditions = Find(flag, "conditions");
        JsonElement filters = Find(conditions, "client_filters");
        if (!isEnabled || filters.ValueKind != JsonValueKind.Array || !HasContent(filters))
        {
            file.AddSetting(item.Line, key, isEnabled ? bool.TrueString : bool.FalseString);
            return;
        }

        AddJson(item, $"{key}:RequirementType", Find(conditions, "requirement_type"));
        foreach ((int index, JsonElement filter) in filters.EnumerateArray().Index())
        {
            AddJson(item, $"{key}:EnabledFor:{index}:Name", Find(filter, "name"));
            AddJson(item, $"{key}:EnabledFor:{index}:Parameters", Find(filter, "parameters"));
        }
    }

    private void AddJson(AzureItem item, string key, JsonElement value)
    {
        if (HasContent(value))
        {
            AppSettingsParser.ParseEmbedded(value, key, item.Line, file);
        }
    }
}
