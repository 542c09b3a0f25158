using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Node;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>The steps of a node, in order, from its closed directory to its exit. Both hosts run them.</summary>
/// <remarks>
/// doozerd calls steps 1 to 5 before it builds its silo, and step 7 after it has disposed that. An embedded silo runs steps 1
/// and 2 when Orleans first reads the silo's name, which is the node's ID, and steps 3 to 6 from Orleans' lifecycle.
/// An error in a step makes doozerd exit, and an application's <c>StartAsync</c> throw. With another membership provider, there
/// is no register, and no cluster can fence the node.
/// </remarks>
internal sealed class NodeRun(
    NodePlan plan, NodeSettings settings, ViewerNode viewer, NodeIdentity identity, NodeJournal journal, NodeFault fault,
    RegisterNode? register = null) : IResumeCheck, IAsyncDisposable
{
    private static readonly TimeSpan MarkerWait = TimeSpan.FromMilliseconds(100);

    private readonly ClientListener _clients = new(settings, plan.Logging);
    private readonly DamageMonitor _damage = new(plan, settings, identity.Directory, journal.Journal, fault);
    private readonly CancellationTokenSource _stopping = new();
    private StartupReporter? _reporter;
    private WebUi? _web;
    private Task? _monitors;
    private volatile IStoreNode? _store;
    private volatile OpenStores? _serving;

    /// <summary>Gets whether the node had no cluster before this start.</summary>
    public bool IsNew { get; } = identity.ClusterId is null;

    /// <summary>
    /// Step 1. A node that was <b>fenced</b> earlier has a marker, and fails here in both hosts. So does an <b>empty</b> doozerd
    /// node with a doubtful setting. An embedded silo ignores a marker that names no cluster.
    /// </summary>
    public static void CheckDirectory(NodePlan plan)
    {
        if (FenceMarkers.FindFence(plan.DataDirectory, plan.Restores, plan.IgnoresMarkerWithoutId) is { } fence)
        {
            throw new RegisterConfigurationException(fence) { Decision = new(IdentityOutcome.Fence, IdentityReason.None) };
        }

        // Only a node with doubts needs to open its data this early.
        if (plan is { Doubts.Count: > 0, JoinsDespiteDoubts: false } && !HasCluster(plan))
        {
            throw new OrleansConfigurationException(
                "not started, because this node has no cluster yet and could bootstrap or join the wrong one: "
                + string.Join("; ", plan.Doubts));
        }
    }

    /// <summary>
    /// Step 2. Locks and verifies the directory; an <b>empty</b> one gets a new node ID. A <b>damaged</b> node fails here in both
    /// hosts, unless it may replace itself. It then waits until its peers can decide without it, moves its journal aside, and
    /// continues as an empty node that must join.
    /// </summary>
    public static Task<NodeIdentity> OpenDirectoryAsync(
        NodePlan plan, DoozerOptions options, Func<NodeSettings> readPorts, ViewerNode viewer, CancellationToken stop)
    {
        if (!plan.ReplacesDamaged)
        {
            return Task.FromResult(NodeIdentity.Open(options));
        }

        if (StartupReplacement.TryOpen(options, out var damage) is { } intact)
        {
            return Task.FromResult(intact);
        }

        // An embedded silo blocks its starting thread on this task, which therefore must not use that thread's context.
        var replacement = new StartupReplacement(plan, readPorts(), viewer);
        return Task.Run(() => replacement.RunAsync(damage, stop), stop);
    }

    /// <summary>
    /// Step 3. Gives the register the facts with which it enters the cluster in step 4. An <b>empty</b> node then joins
    /// a cluster that it finds. If there is none and the node is first on its list,
    /// <see cref="IdentityRules.MayCreateCluster"/> decides: it bootstraps, waits because it must join, or fails because of a
    /// doubtful setting. A node with data that meets its cluster's successor is <b>fenced</b>: it writes the marker and fails.
    /// </summary>
    public void PrepareEntry()
    {
        var mustJoin = identity.Directory is { MustJoin: true };
        if (mustJoin)
        {
            plan.Warn(JoinMarker.Describe(identity.Directory!.Path));
        }

        var time = TimeProvider.System;
        register?.Monitor.Host = new()
        {
            MustJoin = mustJoin,
            HasCluster = identity.ClusterId is not null,
            Doubts = plan.Doubts,
            RecordConflict = RecordIfFencedAsync,
            ClusterAge = () => ClusterAge.Of(_store is { HasJoined: true } store ? store.Current : null, IsNew, time),
            DescribeVoting = stop =>
                VotingReports.CreateAsync(identity, journal.Journal, settings.Stores, _serving?.All ?? [], time, stop),
        };
    }

    /// <summary>Step 4. Reports what the node waits for, while the host starts the register and then the silo.</summary>
    public async Task ReportWaitAsync(string waitsFor)
    {
        var startup = StartupReporter.CreateStartupState(
            settings, identity.Self, () => identity.ClusterId, () => journal.Journal.IsFull, waitsFor);
        _reporter ??= new(settings, startup, _clients, viewer, TimeProvider.System, plan.Warn, register);
        foreach (var warning in SecurityWarnings.Of(settings, TimeProvider.System))
        {
            plan.Announce(NodeEvent.Warning, warning);
        }

        _web = await WebUi.StartUnlessOpenAsync(plan, settings, viewer);
    }

    /// <summary>
    /// Step 5. From here on, a node that is <b>fenced</b>, or is <b>damaged</b> and may replace itself, reports a
    /// <see cref="NodeFault"/>. Its stores and its host then stop. A fenced node first waits briefly for its marker.
    /// A damaged one replaces itself in step 2 of its next start; if it may not, it keeps running without a vote.
    /// </summary>
    public void StartMonitors()
    {
        List<Func<CancellationToken, Task>> monitors = [_damage.RemindAsync, _damage.WatchAsync];
        if (register is not null)
        {
            monitors.AddRange(register.Monitor.RunAsync, StopOnConflictAsync);
        }

        _monitors ??= Task.WhenAll(monitors.Select(RunMonitorAsync));
    }

    /// <summary>Step 6. Admits clients, after the silo has joined and its stores are active.</summary>
    private async Task ServeAsync(IServiceProvider silo, CancellationToken cancellationToken)
    {
        _store = silo.GetRequiredService<IStoreNodes>().Get(settings.Stores[0]);
        _serving = silo.GetRequiredService<OpenStores>();
        await _reporter!.DisposeAsync();
        try
        {
            await _clients.ServeAsync(_reporter.Startup, silo, cancellationToken);
        }
        catch (Exception exception) when (exception is IOException or SocketException)
        {
            throw plan.CreateListenError(
                nameof(settings.Listen), $"cannot listen on {settings.Listen}: {exception.GetBaseException().Message}");
        }

        if (settings.Listen is { } listen)
        {
            plan.Announce(NodeEvent.Listening, $"Doozer: the client port is at {listen}");
        }
    }

    /// <summary>
    /// Step 7, only in doozerd, because an application cannot restart its silo. A <b>fenced</b> node that runs in memory, or has
    /// received nothing from its cluster, has nothing to keep. It starts again as an empty node, and joins the other cluster.
    /// </summary>
    public static NodeExit RejoinIfEmpty(NodePlan plan, NodeExit exit, bool hasSource)
    {
        var directory = plan.DataDirectory;
        if (exit is { Kind: ExitKind.Fenced, Cause: RegisterConfigurationException { Decision: { } fence } }
            && IdentityRules.MayRejoin(fence.Reason, isInMemory: directory is null, hasSource)
            && (directory is null || JournalFile.DeleteIfEmpty(directory)))
        {
            CheckDirectory(plan);
            return new(ExitKind.Restart);
        }

        return exit;
    }

    public Task<bool> MayResumeAsync() => register?.Monitor.CheckAfterPauseAsync() ?? Task.FromResult(true);

    /// <summary>Stops all parts. The call is idempotent; a host that fails to start is disposed without being stopped.</summary>
    public async ValueTask DisposeAsync()
    {
        await (_reporter?.DisposeAsync() ?? ValueTask.CompletedTask);
        await _clients.DisposeAsync();
        await _stopping.CancelAsync();
        await (_monitors ?? Task.CompletedTask);
        await (Interlocked.Exchange(ref _web, null)?.DisposeAsync() ?? ValueTask.CompletedTask);
    }

    /// <summary>Adds the run to a silo whose services include <see cref="NodePlan"/> and <see cref="NodeSettings"/>.</summary>
    public static void AddTo(IServiceCollection services)
    {
        ServingState.AddTo(services);
        services.TryAddSingleton<NodeRun>();
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, Stages>());
        services.AddHostedService<SecurityMonitor>();
        services.TryAddSingleton<SoleCopyMonitor>();
        services.AddHostedService(silo => silo.GetRequiredService<SoleCopyMonitor>());
        services.TryAddSingleton(silo => StatusHooks.Create(silo, silo.GetRequiredService<NodeRun>().ListNotices));
        services.TryAddSingleton<IResumeCheck>(silo => silo.GetRequiredService<NodeRun>());
    }

    private static bool HasCluster(NodePlan plan)
    {
        if (plan.DataDirectory is not { } directory || !JournalFile.Exists(directory))
        {
            return false;
        }

        using var data = DataDirectory.Open(directory);
        return data.ClusterId is not null;
    }

    private IEnumerable<string> ListNotices() => plan.Notices().Concat(_damage.ListNotices());

    // A claim or a successor's answer can stop the node in the middle of a periodic check.
    private async Task StopOnConflictAsync(CancellationToken stop)
    {
        var conflict = await register!.Monitor.Stopped.WaitAsync(stop);

        // An application's fault handler may exit at once. Even so, the stores must not keep serving because a disk hangs.
        var recording = RecordIfFencedAsync(conflict);
        await recording.WaitAsync(MarkerWait, CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        plan.Announce(NodeEvent.Stopping, $"Stopping the application. {conflict.Message}");
        fault.Report(conflict);
        await recording;
    }

    private async Task RecordIfFencedAsync(RegisterConfigurationException conflict)
    {
        var cluster = identity.ClusterId ?? FenceMarkers.UnknownCluster;
        if (conflict.IsReplaced && plan.DataDirectory is { } directory
            && await FenceMarkers.TryWriteAsync(directory, conflict.Message, cluster) is { } failure)
        {
            plan.Warn(failure);
        }
    }

    private async Task RunMonitorAsync(Func<CancellationToken, Task> monitor)
    {
        var running = Task.Run(() => monitor(_stopping.Token));
        await running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (running.Exception?.InnerException is { } failure)
        {
            fault.Report(failure);
        }
    }

    /// <summary>Runs the steps from Orleans' lifecycle. Those that doozerd has already taken tolerate a repetition.</summary>
    private sealed class Stages(NodeRun run, IServiceProvider silo) : ILifecycleParticipant<ISiloLifecycle>
    {
        public void Participate(ISiloLifecycle lifecycle)
        {
            // The register starts at the first stage, so it needs its facts before that.
            run.PrepareEntry();
            lifecycle.Subscribe(
                nameof(ReportWaitAsync), NodeStages.Listeners, _ => run.ReportWaitAsync(StartupReporter.Starting));

            // These steps start tasks that must not inherit the lifecycle's single-threaded scheduler.
            lifecycle.Subscribe(
                nameof(StartMonitors), NodeStages.IdentityMonitor,
                stop => Task.Run(run.StartMonitors, stop), _ => run.DisposeAsync().AsTask());
            lifecycle.Subscribe(
                NodeStages.Step(nameof(ClientListener)), NodeStages.Serving,
                stop => Task.Run(() => run.ServeAsync(silo, stop), stop), run._clients.StopAsync);
        }
    }
}
