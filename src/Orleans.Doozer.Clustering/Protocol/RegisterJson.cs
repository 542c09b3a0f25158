using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>The wire envelope of a request.</summary>
/// <param name="ClusterId">The sender's cluster id, or an empty string.</param>
/// <param name="To">The intended recipient, or none if any node may answer.</param>
/// <param name="Request">The request.</param>
internal sealed record RequestFrame(string ClusterId, NodeId To, RegisterRequest Request);

/// <summary>
/// Serializes the register's messages and votes. Deserialization creates only the records listed here, and rejects missing or
/// unknown fields: an acceptor that dropped a field would hold a different value from the one it accepted.
/// </summary>
[JsonSourceGenerationOptions(
    JsonSerializerDefaults.Strict, Converters = new[] { typeof(NodeIdConverter), typeof(RowsConverter) })]
[JsonSerializable(typeof(RequestFrame))]
[JsonSerializable(typeof(RegisterReply))]
[JsonSerializable(typeof(RegisterVotes))]
[JsonSerializable(typeof(MembershipRow))]
internal sealed partial class RegisterJson : JsonSerializerContext;

internal sealed class NodeIdConverter : JsonConverter<NodeId>
{
    public override NodeId Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var text = reader.GetString();
        return text is "" ? NodeId.None
            : NodeId.TryParse(text, out var node) ? node
            : throw new JsonException("a node id is malformed");
    }

    public override void Write(Utf8JsonWriter writer, NodeId value, JsonSerializerOptions options) =>
        writer.WriteStringValue(value.Value);
}

/// <summary>
/// Serializes the rows as an array, because each row contains its key. Reading sorts them ordinally, so that the order does not
/// depend on the machine's culture.
/// </summary>
internal sealed class RowsConverter : JsonConverter<ImmutableSortedDictionary<string, MembershipRow>>
{
    public override ImmutableSortedDictionary<string, MembershipRow> Read(
        ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options)
    {
        var rows = ImmutableSortedDictionary.CreateBuilder<string, MembershipRow>(StringComparer.Ordinal);
        if (reader.TokenType != JsonTokenType.StartArray)
        {
            throw new JsonException("the rows are not a list");
        }

        while (reader.Read() && reader.TokenType != JsonTokenType.EndArray)
        {
            var row = JsonSerializer.Deserialize(ref reader, RegisterJson.Default.MembershipRow)
                ?? throw new JsonException("a row is missing");
            rows[row.Silo] = row;
        }

        return rows.ToImmutable();
    }

    public override void Write(
        Utf8JsonWriter writer, ImmutableSortedDictionary<string, MembershipRow> value, JsonSerializerOptions options)
    {
        writer.WriteStartArray();
        foreach (var row in value.Values)
        {
            JsonSerializer.Serialize(writer, row, RegisterJson.Default.MembershipRow);
        }

        writer.WriteEndArray();
    }
}
