using System.Text.Json;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Importing;

/// <summary>Recognizes the format of an input file by the fields that only that format has.</summary>
/// <remarks>A file extension cannot do that: four of the formats are JSON, and standard input has no name.</remarks>
internal static class FormatDetector
{
    /// <summary>What the objects of a JSON array have.</summary>
    [Flags]
    private enum Evidence
    {
        None = 0,
        Pair = 1,
        ConsulField = 2,
        AzureField = 4,
        Label = 8,
        PlainValue = 16,
    }

    /// <summary>Returns the format. If another one is possible too, <paramref name="doubt"/> is a warning that names it.</summary>
    /// <exception cref="CommandException">The file fits two formats, and neither is likely.</exception>
    internal static ImportFormat Detect(ReadOnlySpan<byte> text, out string? doubt)
    {
        doubt = null;
        if (text.TrimStart(" \t\r\n"u8) is not ([(byte)'{' or (byte)'[', ..] or [(byte)'/', (byte)'/' or (byte)'*', ..]))
        {
            return ImportFormat.Env;
        }

        var json = new JsonCursor(text);
        return json.Next() switch
        {
            JsonTokenType.StartArray => DetectList(json, out doubt),
            JsonTokenType.StartObject when IsEtcd(json) => ImportFormat.Etcd,
            JsonTokenType.StartObject => DetectObject(json, out doubt),
            _ => ImportFormat.AppSettings,
        };
    }

    private static ImportFormat DetectList(JsonCursor json, out string? doubt)
    {
        doubt = null;
        Evidence found = Examine(json);
        if (!found.HasFlag(Evidence.Pair) || found.HasFlag(Evidence.ConsulField))
        {
            return ImportFormat.Consul;
        }

        if (found.HasFlag(Evidence.AzureField) || found.HasFlag(Evidence.Label))
        {
            return ImportFormat.Azure;
        }

        if (found.HasFlag(Evidence.PlainValue))
        {
            throw new CommandException(
                "the format is ambiguous, and nothing was written: a list of only \"key\" and \"value\" may come from Consul or "
                + "Azure App Configuration; add --format consul for Base64 values, or --format azure for text");
        }

        doubt = "the format is ambiguous, and the values are read as Base64; add --format consul, or --format azure for text";
        return ImportFormat.Consul;
    }

    private static ImportFormat DetectObject(JsonCursor json, out string? doubt)
    {
        doubt = null;
        Evidence found = Evidence.None;
        for (; json.NextProperty() is { } name; json.Skip())
        {
            if (name == AzureParser.Items && json.Token == JsonTokenType.StartArray)
            {
                found = Examine(json);
            }
            else if (name is not (AzureParser.NextLink or "etag"))
            {
                return ImportFormat.AppSettings;
            }
        }

        // An application's own list may have "key", "value" and "label" too, such as the choices of a menu.
        if (found.HasFlag(Evidence.Pair | Evidence.AzureField))
        {
            return ImportFormat.Azure;
        }

        if (found.HasFlag(Evidence.Pair))
        {
            doubt = "the format is ambiguous, and \"items\" is read as a list setting; add --format appsettings, or --format azure";
        }

        return ImportFormat.AppSettings;
    }

    private static Evidence Examine(JsonCursor json)
    {
        Evidence found = Evidence.None;
        while (json.Next() == JsonTokenType.StartObject)
        {
            found |= ExamineItem(ref json);
        }

        return found;
    }

    private static Evidence ExamineItem(ref JsonCursor json)
    {
        Evidence found = Evidence.None;
        string? key = null;
        byte[]? decoded = null;
        bool hasValue = false;
        for (; json.NextProperty() is { } field; json.Skip())
        {
            switch (field.ToUpperInvariant())
            {
                case "KEY" when json.Token == JsonTokenType.String:
                    key = json.GetText();
                    break;
                case "VALUE":
                    (decoded, hasValue) = (json.GetBase64(), true);
                    break;
                case "FLAGS" or "MODIFYINDEX":
                    found |= Evidence.ConsulField;
                    break;
                case "CONTENT_TYPE" or "CONTENTTYPE" or "ETAG" or "TAGS":
                    found |= Evidence.AzureField;
                    break;
                case "LABEL":
                    found |= Evidence.Label;
                    break;
            }
        }

        if (key is null || !hasValue)
        {
            return found;
        }

        // Text such as 8080 is valid Base64 by accident, so the key of a .NET setting is evidence too.
        bool isPlain = decoded is null || key.Contains(':', StringComparison.Ordinal);
        return found | Evidence.Pair | (isPlain ? Evidence.PlainValue : Evidence.None);
    }

    /// <summary>Tools such as jq reorder or drop properties, so either of two fields that only etcd writes is enough.</summary>
    private static bool IsEtcd(JsonCursor json)
    {
        while (json.NextProperty() is { } name and ("header" or "kvs" or "count" or "more"))
        {
            JsonCursor inner = json;
            if (name == "kvs" && inner.Token == JsonTokenType.StartArray)
            {
                inner.Next();
            }

            for (bool isObject = inner.Token == JsonTokenType.StartObject;
                isObject && inner.NextProperty() is { } field;
                inner.Skip())
            {
                if (field is "raft_term" or "mod_revision")
                {
                    return true;
                }
            }

            json.Skip();
        }

        return false;
    }
}
