using MySqlConnector;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>A MariaDB from Debian's package, and a Doozer cluster.</summary>
public sealed class MariaDbFixture : IAsyncLifetime
{
    private const string Invariant = "MySql.Data.MySqlConnector";
    private readonly string _home = Directory.CreateTempSubdirectory("doozer-mariadb-").FullName;
    private LocalServer _server = null!;

    public DoozerTestCluster Doozer { get; private set; } = null!;

    private string Server => $"Server=127.0.0.1;Port={_server.Port};User ID=test;SSL Mode=None;Connection Timeout=60";

    public async Task InitializeAsync()
    {
        // Without accounts, the server starts on an empty directory.
        _server = await LocalServer.StartAsync(port =>
        [
            "/usr/sbin/mariadbd", "--no-defaults", $"--datadir={_home}", $"--socket={_home}/socket", "--bind-address=127.0.0.1",
            $"--port={port}", $"--user={Environment.UserName}", "--skip-grant-tables", "--innodb-flush-log-at-trx-commit=0",
        ]);
        await using var database = new MySqlDataSource(Server);
        await using var schema = database.CreateCommand(
            await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Support", "mariadb.sql")));
        await schema.ExecuteNonQueryAsync();
        Doozer = await DoozerTestCluster.StartAsync(nodes: 1);
    }

    public async Task DisposeAsync()
    {
        _server.Dispose();
        Directory.Delete(_home, recursive: true);
        await Doozer.DisposeAsync();
    }

    /// <summary>Uses localhost clustering, and one table for all storages.</summary>
    internal Deployment Deploy(string serviceId)
    {
        var ports = TestPorts.Take(2);
        var connection = $"{Server};Database=shop";
        return new(serviceId, serviceId, silo =>
        {
            // A rehearsal of the way back takes any silo on the old port for an old silo.
            silo.UseLocalhostClustering(silo.Configuration["UseDoozer"] == bool.TrueString ? ports[1] : ports[0], gatewayPort: 0);
            silo.UseAdoNetReminderService(sql => (sql.Invariant, sql.ConnectionString) = (Invariant, connection));
            foreach (var storage in Shop.Storages)
            {
                silo.AddAdoNetGrainStorage(storage, sql => (sql.Invariant, sql.ConnectionString) = (Invariant, connection));
            }
        });
    }
}
