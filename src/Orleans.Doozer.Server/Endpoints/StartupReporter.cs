using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Operations.Health;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Doozer.Viewer;

namespace Orleans.Doozer.Server;

/// <summary>Reports what a waiting node waits for: on the client port, in the web UI and in the log.</summary>
internal sealed class StartupReporter : IAsyncDisposable
{
    public const string Starting = "the node is starting";

    // After this delay, the client port opens for status requests even though the node cannot serve yet. A normal start is
    // faster, so clients see a refused connection and try another node.
    private static readonly TimeSpan OpenDelay = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan UpdateInterval = TimeSpan.FromSeconds(2);
    private readonly NodeSettings _settings;
    private readonly ClientListener _clients;
    private readonly ViewerNode _viewer;
    private readonly TimeProvider _time;
    private readonly Action<string> _log;
    private readonly CancellationTokenSource _stopping = new();
    private readonly Task _running;
    private readonly RegisterNode? _register;
    private string? _lastLogged;

    /// <summary>Starts reporting, which continues until the reporter is disposed.</summary>
    public StartupReporter(
        NodeSettings settings, NodeStartup startup, ClientListener clients, ViewerNode viewer, TimeProvider time,
        Action<string> log, RegisterNode? register = null)
    {
        (_settings, Startup, _clients, _viewer, _time, _log) = (settings, startup, clients, viewer, time, log);
        _register = register;
        viewer.Explain(startup.WaitReason);
        _running = Task.Run(RunAsync);
    }

    /// <summary>Gets the state that this reporter keeps current.</summary>
    public NodeStartup Startup { get; }

    /// <summary>Creates the startup state of a node whose data need not be open.</summary>
    public static NodeStartup CreateStartupState(
        NodeSettings settings, NodeId self, Func<string?> clusterId, Func<bool> isDiskFull, string waitsFor)
    {
        var started = TimeProvider.System.GetTimestamp();
        return new(Status, waitsFor);

        NodeStatus Status() => new()
        {
            Node = self,
            Store = settings.Stores[0],
            Address = settings.Name.ToString(),
            HostName = Environment.MachineName,
            Version = typeof(StartupReporter).Assembly.GetName().Version?.ToString(3) ?? "",
            Uptime = TimeProvider.System.GetElapsedTime(started),
            ClusterName = settings.ClusterName,
            DisplayName = settings.DisplayName,
            ClusterId = clusterId() ?? "",
            Journal = settings.DataDirectory is null ? "memory" : "sqlite",
            HasJoined = false,
            IsDiskFull = isDiskFull(),
            Leader = NodeId.None,
            BallotRound = 0,
            Voters = [],
            IsVoter = false,
            IsBehind = false,
            Applied = default,
            Accepted = default,
            Revision = default,
            OldestRevision = default,
            Files = 0,
            Bytes = 0,
        };
    }

    /// <summary>Stops reporting. The port stays open.</summary>
    public async ValueTask DisposeAsync()
    {
        await _stopping.CancelAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        await PauseAsync(OpenDelay);
        while (!_stopping.IsCancellationRequested)
        {
            try
            {
                await _clients.OpenAsync(Startup, _stopping.Token);
                await UpdateStatusAsync();
            }
            catch (ObjectDisposedException)
            {
                // The register could not start, and its own exception reports the cause.
            }
            catch (Exception exception)
            {
                // A failure to report must not keep the node from starting.
                if (!_stopping.IsCancellationRequested)
                {
                    LogIfChanged($"cannot serve startup status on {_settings.Name}; retrying: {exception.Message}");
                }
            }

            await PauseAsync(UpdateInterval);
        }
    }

    private async Task PauseAsync(TimeSpan time) =>
        await Task.Delay(time, _time, _stopping.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    private async Task UpdateStatusAsync()
    {
        if (_register is not { } register)
        {
            return;
        }

        if (register.WaitReason is { } waits)
        {
            // The register writes that into the log itself.
            Startup.WaitReason = waits;
        }
        else if (register.ClusterId.Length > 0)
        {
            var (here, replaced, silent) = await register.Peers.SurveyAcceptorsAsync(_stopping.Token);
            var lost = LostDisks.Explain(here, replaced, silent);
            if (lost is not null
                && silent.FirstOrDefault(node => register.Peers.GetRejectionReason(node) is not null) is { } other)
            {
                lost = $"{other} is running and rejects this node: {register.Peers.GetRejectionReason(other)}; "
                    + "give all nodes the same secret, or certificates from one CA";
            }

            Startup.WaitReason = lost ?? Starting;
            if (lost is not null)
            {
                LogIfChanged($"this node is waiting: {lost}");
            }
        }

        _viewer.Explain(Startup.WaitReason);
    }

    private void LogIfChanged(string text)
    {
        if (_lastLogged != text)
        {
            _lastLogged = text;
            _log(text);
        }
    }
}
