using Npgsql;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>A PostgreSQL from Debian's package, and a Doozer cluster.</summary>
public sealed class PostgresFixture : IAsyncLifetime
{
    private const string Invariant = "Npgsql";
    private readonly string _home = Directory.CreateTempSubdirectory("doozer-postgres-").FullName;
    private readonly int _port = TestPorts.Take();

    public NpgsqlDataSource Database { get; private set; } = null!;

    public DoozerTestCluster Doozer { get; private set; } = null!;

    private string Connection => $"Host=127.0.0.1;Port={_port};Username=postgres;GSS Encryption Mode=Disable";

    private string Data => Path.Combine(_home, "data");

    public async Task InitializeAsync()
    {
        if (Environment.IsPrivilegedProcess)
        {
            await RunAsync("chown", "postgres", _home);
        }

        await RunPostgresAsync("initdb", "-D", Data, "-A", "trust", "-U", "postgres", "-E", "UTF8", "--no-sync");
        await RunPostgresAsync("pg_ctl", "start", "-D", Data, "-l", $"{Data}.log", "-o", $"-F -h 127.0.0.1 -p {_port} -k ''");
        Database = NpgsqlDataSource.Create(Connection);
        await using var schema = Database.CreateCommand(
            await File.ReadAllTextAsync(Path.Combine(AppContext.BaseDirectory, "Support", "postgres.sql")));
        await schema.ExecuteNonQueryAsync();
        Doozer = await DoozerTestCluster.StartAsync(nodes: 1);
    }

    public async Task DisposeAsync()
    {
        await RunPostgresAsync("pg_ctl", "stop", "-D", Data, "-m", "immediate");
        Directory.Delete(_home, recursive: true);
        await Database.DisposeAsync();
        await Doozer.DisposeAsync();
    }

    internal Deployment Deploy(string serviceId) => new Deployment(serviceId, serviceId, silo =>
    {
        silo.UseAdoNetClustering(sql => (sql.Invariant, sql.ConnectionString) = (Invariant, Connection));
        silo.UseAdoNetReminderService(sql => (sql.Invariant, sql.ConnectionString) = (Invariant, Connection));
        foreach (var storage in Shop.Storages)
        {
            silo.AddAdoNetGrainStorage(storage, sql => (sql.Invariant, sql.ConnectionString) = (Invariant, Connection));
        }
    }).WithKeys(new SqlKeys(Database, serviceId).Create());

    // PostgreSQL refuses to run as root, and Debian keeps its programs off the PATH.
    private static Task RunPostgresAsync(string name, params string[] arguments)
    {
        var program = Path.Combine(Directory.GetDirectories("/usr/lib/postgresql").Max()!, "bin", name);
        return Environment.IsPrivilegedProcess
            ? RunAsync("runuser", ["-u", "postgres", "--", program, .. arguments])
            : RunAsync(program, arguments);
    }

    private static async Task RunAsync(string program, params string[] arguments)
    {
        var result = await Programs.RunAsync(program, arguments);
        Assert.True(result.ExitCode == 0, result.Output + result.Error);
    }
}
