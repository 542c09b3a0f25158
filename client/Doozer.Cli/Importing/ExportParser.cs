using System.Text;
using System.Text.Json;
using System.Text.Unicode;
using Google.Protobuf;

namespace Doozer.Cli.Importing;

/// <summary>Reads the output of <c>consul kv export</c> and <c>etcdctl get -w json</c>.</summary>
internal static class ExportParser
{
    private const string NotConsul = "expected the output of 'consul kv export', an array of objects with \"key\" and \"value\"";
    private const string NotEtcd = "expected the output of 'etcdctl get -w json', an object with \"header\" and \"kvs\"";

    internal static void ParseConsul(ReadOnlySpan<byte> text, ImportFile file)
    {
        var json = new JsonCursor(text);
        json.Next();
        ReadPairs(ref json, file, isEtcd: false);
        json.Next();
    }

    internal static void ParseEtcd(ReadOnlySpan<byte> text, ImportFile file)
    {
        var json = new JsonCursor(text);
        bool isEtcd = false;
        for (bool isObject = json.Next() == JsonTokenType.StartObject; isObject && json.NextProperty() is { } name; json.Skip())
        {
            isEtcd |= name is "header" or "kvs";
            if (name == "kvs")
            {
                ReadPairs(ref json, file, isEtcd: true);
            }
            else if (name == "more" && json.Token == JsonTokenType.True)
            {
                throw json.Error("the export is incomplete (\"more\": true); run etcdctl without --limit");
            }
        }

        _ = isEtcd ? json.Next() : throw json.Error(NotEtcd);
    }

    private static void ReadPairs(ref JsonCursor json, ImportFile file, bool isEtcd)
    {
        bool isArray = json.Token == JsonTokenType.StartArray;
        while (isArray && json.Next() == JsonTokenType.StartObject)
        {
            ReadPair(ref json, file, isEtcd);
        }

        if (json.Token != JsonTokenType.EndArray)
        {
            throw json.Error(isEtcd ? NotEtcd : NotConsul);
        }
    }

    private static void ReadPair(ref JsonCursor json, ImportFile file, bool isEtcd)
    {
        int line = json.Line;
        byte[]? name = null;
        byte[]? value = [];

        // etcd omits an empty value.
        (bool hasValue, bool isEphemeral, bool hasFlags) = (isEtcd, false, false);
        for (; json.NextProperty() is { } field; json.Skip())
        {
            bool isSet = json.Token is JsonTokenType.Number or JsonTokenType.String;

            // Consul's HTTP API capitalizes the same fields.
            switch (field.ToUpperInvariant())
            {
                case "KEY" when json.Token == JsonTokenType.String:
                    line = json.Line;
                    name = isEtcd
                        ? json.GetBase64() ?? throw json.Error("a key is not valid Base64")
                        : Encoding.UTF8.GetBytes(json.GetText());
                    break;
                case "VALUE":
                    (value, hasValue) = (json.GetBase64(), true);
                    break;
                case "LEASE" or "SESSION":
                    isEphemeral = isSet && json.GetText() is not ("0" or "");
                    break;
                case "FLAGS":
                    hasFlags = isSet && json.GetText() != "0";
                    break;
            }
        }

        string key = name is not null && hasValue
            ? Encoding.UTF8.GetString(name)
            : throw new ImportSyntaxException(line, isEtcd ? NotEtcd : NotConsul);
        if (isEphemeral)
        {
            file.Skip(line, key, "belongs to a lease or session and is skipped, because it would never expire here");
        }
        else if (value is null || !Utf8.IsValid(name))
        {
            file.Reject(
                line,
                key,
                value is null ? "has a value that is not valid Base64; export it again" : "is not valid UTF-8; rename it");
        }
        else if (value.Length > 0 || !key.EndsWith('/'))
        {
            // An empty key that ends in a slash only marks a folder, and directories need no marker here.
            file.Add(line, key, UnsafeByteOperations.UnsafeWrap(value));
            if (hasFlags)
            {
                file.Warn(line, key, "has Consul flags, which are not imported");
            }
        }
    }
}
