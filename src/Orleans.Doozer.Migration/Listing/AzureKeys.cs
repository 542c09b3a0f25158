using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Microsoft.Extensions.Configuration;
using Orleans.Configuration;

namespace Orleans.Doozer.Migration;

/// <summary>Lists the states in an Azure blob container or table.</summary>
internal static class AzureKeys
{
    // A cleared row differs only in its value, so the query returns values. This bounds the memory of a page.
    private const int RowsPerPage = 200;

    public static bool HasOwnContainers(AzureBlobStorageOptions options) =>
        options.BuildContainerFactory != new AzureBlobStorageOptions().BuildContainerFactory;

    public static StateKeys Create(BlobContainerClient container) => StateKeys.FromAzureBlobs(
        token => container.GetBlobsAsync(cancellationToken: token).Select(blob => blob.Name),
        token => container.GetBlobsAsync(cancellationToken: token).LongCountAsync(token).AsTask());

    public static StateKeys Create(TableServiceClient service, string table) => StateKeys.FromAzureTable(token => service
        .GetTableClient(table)
        .QueryAsync<TableEntity>(filter: (string?)null, RowsPerPage, ["PartitionKey", "RowKey", "Data", "StringData"], token)
        .Where(row => HasValue(row["Data"]) || HasValue(row["StringData"]))
        .Select(row => (row.PartitionKey, row.RowKey)));

    /// <summary>Returns the client for a connection string in a storage's settings, which Orleans' options do not show.</summary>
    public static TableServiceClient? ReadTableService(IConfiguration settings, string storage)
    {
        var section = settings.GetSection($"Orleans:GrainStorage:{storage}");
        var connection = section["ConnectionString"];
        if (string.IsNullOrEmpty(connection) && section["ConnectionName"] is { } name)
        {
            connection = settings.GetConnectionString(name);
        }

        if (string.IsNullOrEmpty(connection))
        {
            return null;
        }

        return Uri.TryCreate(connection, UriKind.Absolute, out var uri) ? new(uri) : new(connection);
    }

    private static bool HasValue(object? column) => column is not (null or "" or byte[] { Length: 0 });
}
