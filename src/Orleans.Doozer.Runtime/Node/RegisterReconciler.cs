using Microsoft.Extensions.Logging;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Paxos;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Carries out the <see cref="RegisterPlan"/> of the default store on that store's leader, and lets every node follow the result.
/// </summary>
internal sealed partial class RegisterReconciler(
    ReplicaHost host, IMembershipRegister register, NodeLocator locator, DoozerOptions options, ILogger logger) : IAsyncDisposable
{
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan SearchInterval = TimeSpan.FromSeconds(5);

    private readonly CancellationTokenSource _stop = new();
    private Task _loop = Task.CompletedTask;

    /// <summary>Adds the register's address to the node's files, and starts. The register must be listening.</summary>
    public void Start()
    {
        options.NodeFiles[NodeFileNames.Register] = register.Self.Address;
        if (register.HasOwnRule || register.Self.Id != host.Self.Value)
        {
            options.NodeFiles[NodeFileNames.Embedded] = register.Self.Id;
        }

        register.FollowsStore = true;
        _loop = Task.WhenAll(Task.Run(RunAsync), Task.Run(FollowMovesAsync));
    }

    /// <summary>Delays a stopping node until the register has followed the votes that were handed over.</summary>
    public async Task AwaitHandoverAsync(CancellationToken cancellationToken)
    {
        // In a cluster without followers, the acceptors have nowhere to move.
        while (options.HandOverVotes && CreatePlan() is { CanKeepQuorum: true } plan && (HasFollowers() || HasStep(plan)))
        {
            if (await TryAsync(register.RefreshAsync(cancellationToken)) && !HasStep(CreatePlan()))
            {
                return;
            }

            if (cancellationToken.IsCancellationRequested)
            {
                LogTimedOut(logger);
                return;
            }

            await Task.Delay(BusyInterval, CancellationToken.None);
        }
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _loop;
        _stop.Dispose();
    }

    private bool HasFollowers() => host.Machine is { } machine
        && ControlFiles.Nodes(machine.Current).Count > Math.Min(register.Acceptors.Count, host.Status.Voters.Count);

    private List<string> MemberAddresses() => host.Machine is { } machine ? [.. RegisterPlan.AddressesOf(machine.Current)] : [];

    private bool HasStep(RegisterPlan? plan) => !options.StoresWithFixedVoters.Contains(host.Store)
        && plan?.NextStep(options.Voters, register.AcceptorCount) is not null;

    private RegisterPlan? CreatePlan() => host.Machine is { } machine && locator.Find(host.Self.Value) is not null
        ? new(machine.Current, register.Acceptors, node => locator.Find(node.Value) is not null)
        {
            HasVoterTimeout = options.VoterTimeout > TimeSpan.Zero,
        }
        : null;

    private async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            var applied = host.NextApplied;
            if (host.Leader.Node != host.Self || !HasStep(CreatePlan()))
            {
                await applied.WaitAsync(IdleInterval, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            else if (!await TryAsync(StepAsync()))
            {
                // A rejection is immediate, so retrying without a delay would flood the log.
                await Task.Delay(IdleInterval, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }

            await Task.Delay(BusyInterval, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task FollowMovesAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            await TryAsync(register.FindAcceptorsAsync(MemberAddresses(), _stop.Token));
            await Task.Delay(SearchInterval, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private async Task StepAsync()
    {
        await register.RefreshAsync(_stop.Token);
        if (CreatePlan()?.NextStep(options.Voters, register.AcceptorCount) is { } acceptors)
        {
            await register.SetAcceptorsAsync(acceptors, _stop.Token);
            LogReconciled(logger, acceptors.Count);
        }
    }

    private async Task<bool> TryAsync(Task operation)
    {
        await operation.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (operation.Exception?.InnerException is { } failure)
        {
            LogFailed(logger, failure.Message);
        }

        return operation.IsCompletedSuccessfully;
    }

    [LoggerMessage(61, LogLevel.Information, "The membership register is stored on {Count} nodes")]
    private static partial void LogReconciled(ILogger logger, int count);

    [LoggerMessage(62, LogLevel.Warning, "Could not read or move the membership register; retrying: {Reason}")]
    private static partial void LogFailed(ILogger logger, string reason);

    [LoggerMessage(63, LogLevel.Warning,
        "This node stops before the membership register has moved. Keep its data until 'doozer status --wait' returns.")]
    private static partial void LogTimedOut(ILogger logger);
}
