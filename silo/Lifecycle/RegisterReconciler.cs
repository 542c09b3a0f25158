using System.Text;
using Microsoft.Extensions.Options;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo;

/// <summary>
/// Keeps the acceptors of the membership register equal to the voters of the default store, so that membership survives every
/// failure that the store survives. It acts on the store's leader. With a single voter, it adds the next voters in advance.
/// </summary>
internal sealed partial class RegisterReconciler(
    IStoreNodes stores, RegisterNode register, IOptions<DoozerOptions> options, TimeProvider time, ILogger<RegisterReconciler> logger)
    : BackgroundService
{
    /// <summary>The file under a node's /ctl/node entry that holds its register's address.</summary>
    public const string AddressFile = NodeFileNames.Register;

    // Until the register has moved, it is lost if the bootstrap node fails, so the first checks are frequent.
    private static readonly TimeSpan BusyInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan IdleInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FollowerInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private const int StartupTicks = 200;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(BusyInterval, time);
        for (var tick = 0; await timer.WaitForNextTickAsync(stoppingToken); tick++)
        {
            try
            {
                var node = stores.Get("default");
                var voters = node.HasJoined && node.Leader == node.Self ? FindDesiredAcceptors(node.Current) : null;
                if (voters is { Count: > 0 } && !MatchesAcceptors(voters))
                {
                    await register.SetAcceptorsAsync(voters, stoppingToken);
                    LogReconciled(voters.Count);
                }

                // The leader polls quickly while a voter has no address, and in its first seconds as the only voter.
                timer.Period = voters is { Count: 0 } || (voters is { Count: 1 } && tick < StartupTicks) ? BusyInterval
                    : node.Leader.IsNone || node.Leader == node.Self ? IdleInterval : FollowerInterval;
            }
            catch (RegisterUnavailableException exception)
            {
                // A rejection is immediate, so retrying without a delay would flood the log.
                LogFailed(exception.Message);
                await Task.Delay(RetryDelay, time, stoppingToken);
            }
        }
    }

    private List<(NodeId Node, string Address)> FindDesiredAcceptors(StoreView view)
    {
        var voters = new List<(NodeId, string)>();
        foreach (var voter in WithNextVoters(view))
        {
            // The acceptors stay unchanged until every voter has published its address.
            var file = view.Get(ControlFiles.NodeFile(voter, AddressFile));
            if (!file.Revision.IsFile)
            {
                return [];
            }

            voters.Add((voter, Encoding.UTF8.GetString(file.Value.Span)));
        }

        return voters;
    }

    // The store grows from one voter to three in one step. The register must grow first; otherwise it could be lost with the
    // bootstrap node while a majority of the voters still has all data.
    private IEnumerable<NodeId> WithNextVoters(StoreView view)
    {
        var voters = ControlFiles.Voters(view);
        if (voters.Count != 1 || options.Value.Voters < 3)
        {
            return voters;
        }

        var next = ControlFiles.Nodes(view)
            .Where(node => node != voters[0]
                && !ControlFiles.IsStandby(view, node)
                && view.Get(ControlFiles.NodeFile(node, AddressFile)).Revision.IsFile)
            .Take(2)
            .ToList();
        return next.Count == 2 ? voters.Concat(next) : voters;
    }

    private bool MatchesAcceptors(List<(NodeId Node, string Address)> voters) =>
        register.Acceptors.Count == voters.Count
        && register.Acceptors.All(acceptor => voters.Contains((acceptor.Node, acceptor.Address)));

    [LoggerMessage(1, LogLevel.Information, "The membership register is stored on {Count} nodes")]
    private partial void LogReconciled(int count);

    [LoggerMessage(2, LogLevel.Warning, "Could not move the membership register to the voters; retrying: {Reason}")]
    private partial void LogFailed(string reason);
}
