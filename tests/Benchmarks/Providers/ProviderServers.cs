using System.Diagnostics;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Servers;
using Orleans.Doozer.Benchmarks.Sessions;
using Orleans.Doozer.Benchmarks.Streams;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Runs the servers of one <see cref="ProviderSystem"/> in a temporary directory.</summary>
internal sealed class ProviderServers(string? doozerd, string? sqlFolder, string? redis3, CancellationToken cancellationToken)
    : IAsyncDisposable
{
    private const string PostgresVersions = "/usr/lib/postgresql";
    private static readonly string[] SqlParts = ["Main", "Clustering", "Persistence", "Reminders", "Streaming"];
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    private readonly string _home = Directory.CreateTempSubdirectory("doozer-providers-").FullName;
    private readonly List<string> _databases = [];
    private readonly List<ChildProcess> _processes = [];
    private MeasuredCluster? _cluster;

    /// <summary>Gets the directory for the data of embedded nodes.</summary>
    public string Home => _home;

    /// <summary>Gets the servers' processes, apart from those of PostgreSQL.</summary>
    public IEnumerable<int> ProcessIds => _processes.Concat(_cluster?.Processes ?? []).Select(server => server.Id);

    /// <summary>Checks the output of <c>redis-server --version</c> for a version that has WAITAOF.</summary>
    public static bool HasWaitAof(string versionLine) =>
        Version.TryParse(versionLine.Split("v=")[^1].Split(' ')[0], out var version) && version >= new Version(7, 2);

    /// <summary>Starts the servers, and returns their connection string. For embedded nodes, it returns a directory.</summary>
    public Task<string> StartAsync(ProviderSystem system) => system switch
    {
        ProviderSystem.Redis => StartRedisAsync(FindRedis(), replicas: 0),
        ProviderSystem.Redis3 => StartReplicatedRedisAsync(),
        ProviderSystem.Postgres => StartPostgresAsync(Array.ConvertAll(SqlParts, part => FindScript($"PostgreSQL-{part}.sql"))),
        ProviderSystem.Doozerd => StartDoozerdAsync(),
        ProviderSystem.JetStream => JetStreamServers.StartAsync(_home, _processes, cancellationToken),
        _ => Task.FromResult(_home),
    };

    /// <summary>
    /// Adds the memory of the silos and the running servers together, as the measure that follows that of the silos alone.
    /// PostgreSQL gets none, because the RSS of its many processes would count their shared buffers repeatedly.
    /// </summary>
    public void AddTotalMemory(Samples samples, string column, string silosMeasure)
    {
        var silos = samples.All.LastOrDefault(sample => sample.System == column && sample.Measure == silosMeasure);
        if (silos is null || _databases.Count > 0)
        {
            return;
        }

        var servers = ProcessIds.Sum(UsageMeter.ReadMemoryMb);
        samples.Add(new(column, "RSS of silos and servers (MiB)", silos.Value + servers));
    }

    /// <summary>Starts a primary with some SQL scripts and two standbys, and returns its connection string.</summary>
    public async Task<string> StartPostgresAsync(string[] scripts)
    {
        if (Environment.IsPrivilegedProcess)
        {
            await new LoadProgram("chown", "postgres", _home).RunAsync(cancellationToken);
        }

        var ports = TestPorts.Take(3);
        string[] primary = ["-h", "127.0.0.1", "-p", $"{ports[0]}", "-U", "postgres"];
        var psql = new LoadProgram("psql", [.. primary, "-qAt", "-v", "ON_ERROR_STOP=1"]);
        await StartDatabaseAsync(Postgres("initdb").With("-A", "trust", "-U", "postgres", "-E", "UTF8"), ports[0]);
        foreach (var script in scripts)
        {
            await psql.With($"--file={script}").RunAsync(cancellationToken);
        }

        foreach (var port in ports[1..])
        {
            await StartDatabaseAsync(Postgres("pg_basebackup").With([.. primary, "-R", "-c", "fast"]), port);
        }

        await psql.With("-c", "alter system set synchronous_standby_names = 'ANY 1 (*)'", "-c", "select pg_reload_conf()")
            .RunAsync(cancellationToken);
        await WaitForOutputAsync(psql.With("-c", "select count(*) from pg_stat_replication where sync_state = 'quorum'"), "2");
        return $"Host=127.0.0.1;Port={ports[0]};Username=postgres;"
            + "Maximum Pool Size=64;Max Auto Prepare=20;GSS Encryption Mode=Disable";
    }

    public async ValueTask DisposeAsync()
    {
        _processes.ForEach(server => server.Dispose());
        if (_cluster is not null)
        {
            await _cluster.DisposeAsync();
        }

        foreach (var database in _databases)
        {
            await Postgres("pg_ctl").With("stop", "-D", database, "-m", "immediate").RunAsync(CancellationToken.None);
        }

        Directory.Delete(_home, recursive: true);
    }

    // PostgreSQL refuses to run as root, and Debian keeps its programs off the PATH.
    private static LoadProgram Postgres(string program)
    {
        if (Directory.Exists(PostgresVersions))
        {
            program = Path.Combine(Directory.GetDirectories(PostgresVersions).Max()!, "bin", program);
        }

        return Environment.IsPrivilegedProcess ? new("runuser", "-u", "postgres", "--", program) : new(program);
    }

    private static string FindRedis() => Executables.FindOnPath("redis-server")
        ?? throw new UsageException("redis-server is not on the PATH; install it, or omit Redis from --systems");

    private async Task<string> StartDoozerdAsync()
    {
        _cluster = await MeasuredCluster.StartAsync(new(DoozerdProgram.Find(doozerd), _home), cancellationToken);
        return Endpoint.ToUri(_cluster.Endpoints);
    }

    private async Task<string> StartReplicatedRedisAsync()
    {
        var server = Path.GetFullPath(redis3 ?? FindRedis());
        var version = await new LoadProgram(server, "--version").RunAsync(cancellationToken);
        if (!HasWaitAof(version))
        {
            throw new UsageException(
                $"redis3 needs WAITAOF, which Redis has since 7.2, but {server} is '{version.Trim()}'; "
                + "install redis-server from conda-forge, and name it with --redis3");
        }

        return await StartRedisAsync(server, replicas: 2);
    }

    private async Task<string> StartRedisAsync(string server, int replicas)
    {
        var primary = TestPorts.Take();
        await StartRedisServerAsync([server, "--repl-diskless-sync-delay", "0"], primary, "role:master");
        foreach (var port in TestPorts.Take(replicas))
        {
            await StartRedisServerAsync([server, "--replicaof", "127.0.0.1", $"{primary}"], port, "master_link_status:up");
        }

        return $"127.0.0.1:{primary}";
    }

    private async Task StartRedisServerAsync(string[] command, int port, string readyLine)
    {
        var data = Directory.CreateDirectory(Path.Combine(_home, $"{port}")).FullName;
        string[] durability = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""];
        _processes.Add(ChildProcess.StartWithLog(
            "redis", [.. command, "--bind", "127.0.0.1", "--port", $"{port}", .. durability], data));
        var info = new LoadProgram("redis-cli", "-h", "127.0.0.1", "-p", $"{port}", "info");
        await WaitForOutputAsync(info.With("replication"), readyLine);

        // A new replica confirms no sync until it has rewritten its log.
        await WaitForOutputAsync(info.With("persistence"), "aof_rewrite_in_progress:0");
    }

    private async Task StartDatabaseAsync(LoadProgram create, int port)
    {
        var database = Path.Combine(_home, $"{port}");
        await create.With("-D", database).RunAsync(cancellationToken);

        // The server outlives pg_ctl, so a canceled start would leave it running.
        await Postgres("pg_ctl").With("start", "-D", database, "-l", $"{database}.log", "-o", $"-h 127.0.0.1 -p {port} -k '' -N 300")
            .RunAsync(CancellationToken.None);
        _databases.Add(database);
    }

    private string FindScript(string name)
    {
        var found = Directory.Exists(sqlFolder) ? Directory.GetFiles(sqlFolder, name, SearchOption.AllDirectories) : [];
        return found.FirstOrDefault()
            ?? throw new UsageException($"--sql: {name} was not found; name the folder src/AdoNet of Orleans' source");
    }

    private async Task WaitForOutputAsync(LoadProgram probe, string expected)
    {
        var started = Stopwatch.GetTimestamp();
        var output = "";
        while (!output.Split('\n', StringSplitOptions.TrimEntries).Contains(expected))
        {
            if (Stopwatch.GetElapsedTime(started) > MaxWait)
            {
                throw new UsageException($"'{probe}' did not print {expected} within {MaxWait.TotalSeconds} s: {output}");
            }

            await Task.Delay(PollInterval, cancellationToken);
            try
            {
                output = await probe.RunAsync(cancellationToken);
            }
            catch (UsageException exception)
            {
                output = exception.Message;
            }
        }
    }
}
