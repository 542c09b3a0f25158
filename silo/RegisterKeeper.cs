using System.Text;
using Microsoft.Extensions.Options;
using Orleans.Doozer;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime;

namespace Doozer.Silo;

/// <summary>
/// Keeps the acceptors of the membership register equal to the voters of the default store, from the store's leader, and ahead of them when there is only
/// one: so the membership survives whatever the store survives.
/// </summary>
internal sealed partial class RegisterKeeper(
    IStoreNodes stores, RegisterNode register, IOptions<DoozerOptions> options, TimeProvider time, ILogger<RegisterKeeper> logger)
    : BackgroundService
{
    /// <summary>The file under a node's /ctl/node entry that holds its register's address.</summary>
    public const string AddressFile = NodeFileNames.Register;

    // Until the register has followed, a founder that fails takes it along: so it follows at once.
    private static readonly TimeSpan Busy = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan Idle = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Following = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);
    private const int FirstTurns = 200;

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var timer = new PeriodicTimer(Busy, time);
        for (var turn = 0; await timer.WaitForNextTickAsync(stoppingToken); turn++)
        {
            try
            {
                var node = stores.Get("default");
                var voters = node.HasJoined && node.Leader == node.Self ? FindKeepers(node.Current) : null;
                if (voters is { Count: > 0 } && !IsKept(voters))
                {
                    await register.SetAcceptorsAsync(voters, stoppingToken);
                    LogKept(voters.Count);
                }

                // Whoever leads and finds a voter without an address waits for it; and in its first seconds a founder for those who will vote beside it.
                timer.Period = voters is { Count: 0 } || (voters is { Count: 1 } && turn < FirstTurns) ? Busy
                    : node.Leader.IsNone || node.Leader == node.Self ? Idle : Following;
            }
            catch (RegisterUnavailableException exception)
            {
                // A refusal comes at once, and asked again at once it would fill the log.
                LogFailed(exception.Message);
                await Task.Delay(Pause, time, stoppingToken);
            }
        }
    }

    private List<(NodeId Node, string Address)> FindKeepers(StoreView view)
    {
        var voters = new List<(NodeId, string)>();
        foreach (var voter in WithNextVoters(view))
        {
            // A voter that has not told its address yet will be added when it has; until then nothing is changed.
            var file = view.Get(ControlFiles.NodeFile(voter, AddressFile));
            if (!file.Revision.IsFile)
            {
                return [];
            }

            voters.Add((voter, Encoding.UTF8.GetString(file.Value.Span)));
        }

        return voters;
    }

    // The votes go from one node to three in one step. The register is there first: otherwise it could be lost with the founder while a majority of the
    // voters has all data.
    private IEnumerable<NodeId> WithNextVoters(StoreView view)
    {
        var voters = ControlFiles.Voters(view);
        var next = voters.Count != 1 || options.Value.Voters < 3 ? [] : ControlFiles.Nodes(view).Where(node => node != voters[0]
            && !ControlFiles.IsStandby(view, node) && view.Get(ControlFiles.NodeFile(node, AddressFile)).Revision.IsFile).Take(2).ToList();
        return next.Count == 2 ? voters.Concat(next) : voters;
    }

    private bool IsKept(List<(NodeId Node, string Address)> voters) =>
        register.Acceptors.Count == voters.Count
        && register.Acceptors.All(acceptor => voters.Contains((acceptor.Node, acceptor.Address)));

    [LoggerMessage(1, LogLevel.Information, "The membership register is stored on {Count} nodes")]
    private partial void LogKept(int count);

    [LoggerMessage(2, LogLevel.Warning, "Could not move the membership register to the voters; retrying: {Reason}")]
    private partial void LogFailed(string reason);
}
