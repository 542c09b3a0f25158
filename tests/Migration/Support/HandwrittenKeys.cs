using System.Runtime.CompilerServices;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Npgsql;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Lists SQL rows as programs do that describe their providers by hand.</summary>
internal sealed class SqlKeys(NpgsqlDataSource database, string serviceId)
{
    private const string Records = "FROM OrleansStorage WHERE ServiceId = $1 AND PayloadBinary IS NOT NULL";

    public StateKeys Create() => StateKeys.FromGrainIds(ListAsync, CountAsync);

    public async IAsyncEnumerable<GrainId> ListAsync([EnumeratorCancellation] CancellationToken token)
    {
        await using var query = Query($"SELECT GrainTypeString, GrainIdN0, GrainIdN1, GrainIdExtensionString {Records}");
        await using var row = await query.ExecuteReaderAsync(token);
        while (await row.ReadAsync(token))
        {
            if (ToGrainId(row.GetString(0), row.GetInt64(1), row.GetInt64(2), row[3] as string) is { } grain)
            {
                yield return grain;
            }
        }
    }

    public async Task<long> CountAsync(CancellationToken token)
    {
        await using var query = Query($"SELECT count(*) {Records}");
        return (long)(await query.ExecuteScalarAsync(token))!;
    }

    // Write one line for each state name. These grains have a string, an integer and a GUID as their key.
    private static GrainId? ToGrainId(string state, long n0, long n1, string? text) => state switch
    {
        "PubSubRendezvousGrain" => GrainId.Create("pubsubrendezvous", text!),
        "cart" => GrainId.Create("cart", text!),
        "order" => GrainId.Create(GrainType.Create("order"), GrainIdKeyExtensions.CreateIntegerKey(n1, text)),
        "user" => GrainId.Create(GrainType.Create("user"), GrainIdKeyExtensions.CreateGuidKey(ToGuid(n0, n1), text)),
        _ => null,
    };

    private static Guid ToGuid(long n0, long n1) => new([.. BitConverter.GetBytes(n0), .. BitConverter.GetBytes(n1)]);

    private NpgsqlCommand Query(string sql)
    {
        var query = database.CreateCommand(sql);
        query.Parameters.Add(new() { Value = serviceId });
        return query;
    }
}

/// <summary>Lists Azure records as such programs do.</summary>
internal static class AzureKeys
{
    public static StateKeys ListBlobs(BlobContainerClient container) => StateKeys.FromAzureBlobs(
        list: token => container.GetBlobsAsync(cancellationToken: token).Select(blob => blob.Name),
        count: token => container.GetBlobsAsync(cancellationToken: token).LongCountAsync(token).AsTask());

    public static StateKeys ListRows(TableClient table, string serviceId, params GrainId[] ambiguous)
    {
        return StateKeys.FromGrainIds(
            list: token => Read(token).Select(row => ToGrainId(row.PartitionKey[(serviceId.Length + 1)..])),
            count: token => Read(token).LongCountAsync(token).AsTask());

        IAsyncEnumerable<TableEntity> Read(CancellationToken token) => table.QueryAsync<TableEntity>(cancellationToken: token)
            .Where(row => row.PartitionKey.StartsWith($"{serviceId}_", StringComparison.Ordinal))
            .Where(row => row.ContainsKey("Data") || row.ContainsKey("StringData"));

        GrainId ToGrainId(string text)
        {
            var separators = text.StartsWith("pubsubrendezvous_", StringComparison.Ordinal) ? 3 : 1;
            if (text.Count(character => character == '_') == separators)
            {
                return GrainId.Parse(text.Replace('_', '/'));
            }

            var matches = ambiguous.Where(id => string.Join('_', id.ToString().Split('/', '\\', '#', '?')) == text).ToList();
            return matches is [var only] ? only : throw new InvalidOperationException($"Pass the ID of the row {text} to ListRows");
        }
    }
}
