using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using Orleans.Configuration;

namespace Orleans.Doozer.Migration;

/// <summary>Lists a service's rows in the table <c>OrleansStorage</c>, with the application's own ADO.NET driver.</summary>
internal static class SqlRows
{
    private const string Oracle = "Oracle.DataAccess.Client";
    private const int TimeoutSeconds = 300;
    private const string KeyColumns = "GrainTypeString, GrainIdN0, GrainIdN1, GrainIdExtensionString";

    // Selecting all columns avoids quoting the names of added ones, which differs between databases.
    private const string SelectAll = $"SELECT {KeyColumns}, s.* FROM OrleansStorage s";

    private static readonly HashSet<string> StandardColumns = new(StringComparer.OrdinalIgnoreCase)
    {
        "GrainIdHash", "GrainIdN0", "GrainIdN1", "GrainTypeHash", "GrainTypeString", "GrainIdExtensionString", "ServiceId",
        "PayloadBinary", "ModifiedOn", "Version",
    };

    // Orleans supports these invariants, but does not register their factories.
    private static readonly Dictionary<string, string> Factories = new()
    {
        ["Npgsql"] = "Npgsql.NpgsqlFactory, Npgsql",
        ["MySql.Data.MySqlConnector"] = "MySqlConnector.MySqlConnectorFactory, MySqlConnector",
        ["MySql.Data.MySqlClient"] = "MySql.Data.MySqlClient.MySqlClientFactory, MySql.Data",
        ["Microsoft.Data.SqlClient"] = "Microsoft.Data.SqlClient.SqlClientFactory, Microsoft.Data.SqlClient",
        ["System.Data.SQLite"] = "Microsoft.Data.Sqlite.SqliteFactory, Microsoft.Data.Sqlite",
        [Oracle] = "Oracle.ManagedDataAccess.Client.OracleClientFactory, Oracle.ManagedDataAccess",
    };

    public static StateKeys Create(AdoNetGrainStorageOptions options, string serviceId) =>
        StateKeys.FromSqlRows(token => ListAsync(options, serviceId, token));

    private static async IAsyncEnumerable<SqlStateRow> ListAsync(
        AdoNetGrainStorageOptions options, string serviceId, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        await using var connection = options.DataSource?.CreateConnection() ?? CreateConnection(options);
        await connection.OpenAsync(cancellationToken);
        var added = await FindAddedColumnsAsync(connection, cancellationToken);
        await using var query = connection.CreateCommand();
        var prefix = options.Invariant == Oracle ? ':' : '@';
        var ofService = $"WHERE ServiceId = {prefix}ServiceId";
        query.CommandTimeout = TimeoutSeconds;
        query.CommandText = $"SELECT {KeyColumns} FROM OrleansStorage {ofService} AND PayloadBinary IS NOT NULL";
        var service = query.CreateParameter();
        service.ParameterName = "ServiceId";
        service.Value = serviceId;
        query.Parameters.Add(service);

        await using (var row = await query.ExecuteReaderAsync(cancellationToken))
        {
            while (await row.ReadAsync(cancellationToken))
            {
                yield return ToKey(row);
            }
        }

        if (added.Count == 0)
        {
            yield break;
        }

        // The provider's queries may read an added column. Cleared rows are omitted, because each would cost the pass a read.
        query.CommandText = $"{SelectAll} {ofService} AND PayloadBinary IS NULL";
        await using var other = await query.ExecuteReaderAsync(cancellationToken);
        while (await other.ReadAsync(cancellationToken))
        {
            if (!added.TrueForAll(other.IsDBNull))
            {
                yield return ToKey(other) with { IsPayloadNull = true };
            }
        }
    }

    /// <summary>Returns the ordinals in <see cref="SelectAll"/> of the columns that Orleans' scripts do not create.</summary>
    private static async Task<List<int>> FindAddedColumnsAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var query = connection.CreateCommand();
        query.CommandText = $"{SelectAll} WHERE 1 = 0";
        await using var columns = await query.ExecuteReaderAsync(cancellationToken);
        return [.. Enumerable.Range(0, columns.FieldCount).Where(column => !StandardColumns.Contains(columns.GetName(column)))];
    }

    private static SqlStateRow ToKey(DbDataReader row) =>
        new(row.GetString(0), ToNumber(row[1]), ToNumber(row[2]), row[3] as string);

    private static long ToNumber(object column) => Convert.ToInt64(column, CultureInfo.InvariantCulture);

    private static DbConnection CreateConnection(AdoNetGrainStorageOptions options)
    {
        if (Factories.TryGetValue(options.Invariant, out var factory))
        {
            DbProviderFactories.RegisterFactory(options.Invariant, factory);
        }

        var connection = DbProviderFactories.GetFactory(options.Invariant).CreateConnection()!;
        connection.ConnectionString = options.ConnectionString;
        return connection;
    }
}
