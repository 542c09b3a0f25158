using System.Data.Common;
using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text.RegularExpressions;
using Orleans.Configuration;

namespace Orleans.Doozer.Migration;

/// <summary>Lists a service's rows in the table <c>OrleansStorage</c>, with the application's own ADO.NET driver.</summary>
internal static partial class SqlRows
{
    private const string Oracle = "Oracle.DataAccess.Client";
    private const int TimeoutSeconds = 300;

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
        var skipsCleared = await ReadsOnlyPayloadAsync(connection, cancellationToken);
        await using var query = connection.CreateCommand();
        var prefix = options.Invariant == Oracle ? ':' : '@';
        query.CommandTimeout = TimeoutSeconds;
        query.CommandText = "SELECT GrainTypeString, GrainIdN0, GrainIdN1, GrainIdExtensionString, "
            + $"CASE WHEN PayloadBinary IS NULL THEN 1 ELSE 0 END FROM OrleansStorage WHERE ServiceId = {prefix}ServiceId";
        if (skipsCleared)
        {
            // Each listed row costs the pass a read.
            query.CommandText += " AND PayloadBinary IS NOT NULL";
        }

        var service = query.CreateParameter();
        service.ParameterName = "ServiceId";
        service.Value = serviceId;
        query.Parameters.Add(service);

        await using var row = await query.ExecuteReaderAsync(cancellationToken);
        while (await row.ReadAsync(cancellationToken))
        {
            yield return new(row.GetString(0), ToNumber(row[1]), ToNumber(row[2]), row[3] as string)
            {
                IsPayloadNull = ToNumber(row[4]) == 1,
            };
        }
    }

    /// <summary>
    /// Determines whether the provider's query has the form of Orleans' own. Another one may find a state in another column or
    /// table, so that a row without <c>PayloadBinary</c> is not always a cleared one.
    /// </summary>
    private static async Task<bool> ReadsOnlyPayloadAsync(DbConnection connection, CancellationToken cancellationToken)
    {
        await using var query = connection.CreateCommand();
        query.CommandText = "SELECT QueryText FROM OrleansQuery WHERE QueryKey = 'ReadFromStorageKey'";
        return await query.ExecuteScalarAsync(cancellationToken) is string text && PlainRead().IsMatch(text);
    }

    // After any comments, this matches one SELECT of the payload and the version from the table alone.
    [GeneratedRegex(
        @"^\s*(--.*\n\s*)*SELECT\s+PayloadBinary\s*,(?![\s\S]*\b(SELECT|PayloadBinary)\b)[^;]*\sFROM\s+OrleansStorage\s+WHERE\s",
        RegexOptions.IgnoreCase)]
    private static partial Regex PlainRead();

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
