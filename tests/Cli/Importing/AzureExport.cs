using System.Text.Json;

namespace Doozer.Cli.Tests.Importing;

/// <summary>Writes KVSet files of Azure App Configuration.</summary>
internal static class AzureExport
{
    internal static string Of(params IEnumerable<object> items) => JsonSerializer.Serialize(new { items });

    internal static object Item(string key, string? value, string type = "", string? label = null) =>
        new { key, value, label, content_type = type };

    internal static object Flag(string id, string json) =>
        Item($".appconfig.featureflag/{id}", json, "application/vnd.microsoft.appconfig.ff+json;charset=utf-8");
}
