using System.Runtime.InteropServices;
using System.Text.Json;

namespace Doozer.Cli.Importing;

/// <summary>Converts key-values of Azure App Configuration to .NET settings, according to their content type.</summary>
internal sealed class AzureSettings(ImportFile file)
{
    private const string FlagType = "application/vnd.microsoft.appconfig.ff+json";
    private const string KeyVaultType = "application/vnd.microsoft.appconfig.keyvaultref+json";

    private int listedFlags;

    internal void Add(AzureItem item)
    {
        string type = item.ContentType.Split(';')[0].Trim().ToLowerInvariant();
        if (type == KeyVaultType)
        {
            file.ExternalKeys.Add(item.Key);
            file.Warn(item.Line, item.Key, "is a Key Vault reference and is skipped; set it with 'doozer put', or use Key Vault");
            return;
        }

        if (item.Value is null)
        {
            file.AddNull(item.Line, item.Key);
            return;
        }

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

        // Only the schema that Azure itself stores can express variants and telemetry.
        bool hasTelemetry = Find(Find(flag, "telemetry"), "enabled").ValueKind == JsonValueKind.True;
        if (hasTelemetry || HasContent(Find(flag, "variants")) || HasContent(Find(flag, "allocation")))
        {
            AddJson(item, $"feature_management:feature_flags:{listedFlags++}", flag);
            return;
        }

        // Unlike JsonElement, the cursor reports half a surrogate pair as an error in the input.
        var name = new JsonCursor(JsonMarshal.GetRawUtf8Value(id));
        name.Next();
        string key = $"FeatureManagement:{name.GetText()}";
        bool isEnabled = Find(flag, "enabled").ValueKind == JsonValueKind.True;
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
