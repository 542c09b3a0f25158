using System.Text.Json;
using System.Text.RegularExpressions;

namespace Doozer.Cli.Importing;

/// <summary>Recognizes the values of an Azure App Configuration export that only point to data elsewhere.</summary>
internal static partial class AzureReferences
{
    private const string KeyVaultType = "application/vnd.microsoft.appconfig.keyvaultref+json";
    private const string SnapshotProfile = "azconfig.io/mime-profiles/snapshot-ref";
    private const string SecretUri = """https://[^/".]+\.vault\.[^/"]+/secrets/[^"]+""";
    private const string KeyVaultWarning = "is a Key Vault reference and is skipped; set it with 'doozer put', or use Key Vault";
    private const string SnapshotEffect = "the snapshot's settings are missing, so nothing is pruned; import the snapshot too";

    /// <summary>Skips a key-value whose content type marks it as a reference, or its shape if it has no type.</summary>
    internal static bool TrySkip(AzureItem item, ImportFile file)
    {
        if (item.ContentType.Contains(KeyVaultType, StringComparison.OrdinalIgnoreCase))
        {
            file.Skip(item.Line, item.Key, KeyVaultWarning);
            return true;
        }

        if (item.ContentType.Contains(SnapshotProfile, StringComparison.OrdinalIgnoreCase))
        {
            file.Skip(item.Line, item.Key, $"is a snapshot reference and is skipped: {SnapshotEffect}");
            file.HasUnknownKeys = true;
            return true;
        }

        if (item.Value is not { } text)
        {
            return false;
        }

        if (item.ContentType.Length == 0)
        {
            return TrySkip(item.Line, item.Key, text, file);
        }

        if (SecretAsText().IsMatch(text))
        {
            file.Warn(item.Line, item.Key, "looks like a Key Vault reference, but its content type makes it an ordinary setting");
        }

        return false;
    }

    /// <summary>Skips a text that has the shape of a Key Vault reference, and warns about that of a snapshot's.</summary>
    internal static bool TrySkip(int line, string key, string text, ImportFile file)
    {
        // An export in the properties format escapes its colons.
        string unescaped = text.Replace(@"\:", ":", StringComparison.Ordinal);
        if (SnapshotAsText().IsMatch(unescaped))
        {
            WarnAboutSnapshot(line, key, file);
        }

        if (!SecretAsText().IsMatch(unescaped))
        {
            return false;
        }

        file.Skip(line, key, KeyVaultWarning);
        return true;
    }

    /// <summary>Skips a value that has the shape of a reference. Azure's default export has no content types.</summary>
    internal static bool TrySkip(ref JsonCursor json, string key, ImportFile file)
    {
        bool isSecret = json.Token == JsonTokenType.String
            ? SecretAsText().IsMatch(json.GetText())
            : PeekOnlyProperty(json, "uri") is { } uri && Secret().IsMatch(uri);
        if (isSecret)
        {
            file.Skip(json.Line, key, KeyVaultWarning);
            json.Skip();
        }
        else if (PeekOnlyProperty(json, "snapshot_name") is not null)
        {
            WarnAboutSnapshot(json.Line, key, file);
        }

        return isSecret;
    }

    // An application's own setting may have this shape too, so it is still imported.
    private static void WarnAboutSnapshot(int line, string key, ImportFile file)
    {
        file.Warn(line, key, $"looks like a snapshot reference: {SnapshotEffect}");
        file.HasUnknownKeys = true;
    }

    /// <summary>Returns the text of an object's only property. The cursor is a copy, so the caller's does not move.</summary>
    private static string? PeekOnlyProperty(JsonCursor json, string name)
    {
        if (json.Token != JsonTokenType.StartObject || json.NextProperty() != name || json.Token != JsonTokenType.String)
        {
            return null;
        }

        string text = json.GetText();
        return json.Next() == JsonTokenType.EndObject ? text : null;
    }

    [GeneratedRegex($"^{SecretUri}$")]
    private static partial Regex Secret();

    // The second form is that of App Service's settings.
    [GeneratedRegex($$"""^\{\s*"uri"\s*:\s*"{{SecretUri}}"\s*\}$|^@Microsoft\.KeyVault\(.+\)$""")]
    private static partial Regex SecretAsText();

    [GeneratedRegex("""^\{\s*"snapshot_name"\s*:\s*"[^"]*"\s*\}$""")]
    private static partial Regex SnapshotAsText();
}
