using Doozer.Cli.Bench;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer bench</c></summary>
internal sealed class BenchCommand : Verb
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(1);

    private static readonly VerbOption<bool> Json = VerbOption.Flag("--json");

    internal override string Name => "bench";

    internal override string Arguments => "<workload>";

    internal override string Summary => "measure throughput and latency";

    internal override IEnumerable<string> Choices => ["put", "range", "watch", "watch-latency"];

    internal override string Details => """
        Runs a workload against the cluster, and prints its throughput and latency. The
        workloads and options have the same names as in etcd's benchmark tool:

          put            write files
          range          write files, then measure linearizable reads
          watch          write at a fixed rate while many watches receive the changes
          watch-latency  write sequentially; measure the time until each watch, and the
                         last watch, receives the change

          --clients N          clients, each with one request at a time (default 1)
          --conns N            connections, spread over the nodes in the URI (default 1)
          --total N            number of requests (default 10000)
          --duration TIME      run for this duration instead, for example 10s
          --warm-up TIME       unmeasured warm-up period (default 3s)
          --key-size N         minimum length of a file name (default 8)
          --val-size SIZE      value size, for example 4KiB (default 8B)
          --rate N             requests per second; 0 is unlimited (default 0)
          --key-space-size N   number of files (default 1)
          --sequential-keys    use the files in order instead of at random
          --streams, --watch-per-stream, --watched-key-total, --put-total, --put-rate
                               options of the watch workloads, as in etcd's tool
          --separate-writer    watch-latency: the first connection only writes, so the
                               watches can use another node
          --json               print the result as JSON

        The files are written below /bench/ and are not deleted afterward.

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Json, .. BenchOptions.All];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        LoadSettings load = BenchOptions.ReadLoad(context);
        Func<SessionPool, IProgressView, Task<LoadResult>> workload = context.Arguments[0] switch
        {
            "put" => (sessions, view) => new LoadRun(load, sessions, new PlainMetering(), view).PutAsync(cancellationToken),
            "range" => (sessions, view) =>
                new LoadRun(load, sessions, new PlainMetering(), view).RangeAsync(null, true, cancellationToken),
            "watch" => (sessions, view) => Watch(sessions, view, new WatchSettings()).ThroughputAsync(cancellationToken),
            "watch-latency" => (sessions, view) =>
                Watch(sessions, view, WatchSettings.ForLatency).LatencyAsync(cancellationToken),
            var other => throw new UsageException(
                $"bench: unknown workload \"{other}\"; use put, range, watch or watch-latency", Name),
        };

        DoozerUri uri = await context.FindClusterAsync(cancellationToken);
        await using SessionPool sessions = await SessionPool.OpenAsync(
            load.Connections, index => OpenAsync(uri, index, context.Console.Time, cancellationToken));
        var progress = new PlainProgress(context.Console.WriteError, ProgressInterval, context.Console.Time);
        LoadResult result = await workload(sessions, progress);
        context.Output.Write(context.Get(Json) ? LoadReport.ToJson(result) + "\n" : LoadReport.ToText(result));
        return result.Operations > 0 ? ExitCode.Success : ExitCode.Failure;

        WatchRun Watch(SessionPool pool, IProgressView view, WatchSettings defaults) =>
            new(load, BenchOptions.ReadWatches(context, defaults), pool, new PlainMetering(), view);
    }

    private static async Task<ISession> OpenAsync(
        DoozerUri uri, int index, TimeProvider time, CancellationToken cancellationToken)
    {
        var address = uri.Addresses[index % uri.Addresses.Count];
        using var timer = new CancellationTokenSource(ConnectTimeout, time);
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timer.Token);
        try
        {
            return new TcpSession(await WireConnection.OpenAsync(uri, address, deadline.Token, time));
        }
        catch (Exception exception) when (exception is not CommandException && !cancellationToken.IsCancellationRequested)
        {
            string reason = deadline.IsCancellationRequested
                ? $"no answer within {ConnectTimeout.TotalSeconds:0} s"
                : exception.Message;
            throw new CommandException($"cannot connect to {address}: {reason}");
        }
    }
}
