using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo.Boot;

/// <summary>
/// A cluster's name in another Doozer (Doozer, boot.go): <c>/ctl/boot/NAME</c> holds the node that was first to take the name, and alone
/// may bootstrap the cluster (<see cref="IdentityRules.ClaimName"/>); <c>/ctl/ns/NAME/ID</c> holds the Doozer addresses of its voters. The first node's id is in its data directory
/// before it takes the name, so one that crashes before it has bootstrapped the cluster goes on when it starts again.
/// </summary>
internal sealed partial class NameService(DoozerUri uri, string name, TimeProvider time, ILogger<NameService> logger) : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan NoticeDelay = TimeSpan.FromSeconds(10);
    private readonly BootStore _store = new(uri);
    private readonly SemaphoreSlim _turn = new(1);

    private string BootPath => ControlPaths.BootstrapNodeOf(name);

    private string Directory => ControlPaths.AddressesOf(name);

    /// <summary>
    /// Takes the name for a node that belongs to no cluster, unless it is taken; waits for the boot cluster.
    /// </summary>
    /// <param name="self">The node.</param>
    /// <param name="address">Its Doozer address.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <returns>Whether this node is the first and bootstraps the cluster.</returns>
    public async Task<bool> TakeAsync(NodeId self, string address, CancellationToken cancellationToken)
    {
        long? said = null;
        while (true)
        {
            try
            {
                if (await StepAsync(self.Value, address, cancellationToken) is (NamingStep.Bootstrap or NamingStep.Join) and var end)
                {
                    return end == NamingStep.Bootstrap;
                }
            }
            catch (BootUnavailableException exception)
            {
                if (said is not { } at || time.GetElapsedTime(at) >= NoticeDelay)
                {
                    said = time.GetTimestamp();
                    LogWaiting(exception.Message);
                }

                await Task.Delay(RetryDelay, time, cancellationToken);
            }
        }
    }

    /// <summary>The membership registers of the cluster's voters.</summary>
    /// <param name="candidate">A node that waits for the cluster, and would bootstrap it if nobody else did; none for any other.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="IOException">There is none, or the boot cluster does not answer.</exception>
    /// <exception cref="NameIsFreeException">Nobody else bootstraps the cluster any more.</exception>
    public async Task<IReadOnlyList<string>> FindRegistersAsync(NodeId candidate, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var entries = await _store.ListAsync(Directory, cancellationToken);
            if (entries.Count > 0)
            {
                return [.. entries.Values.Select(entry => RegisterOf(entry.Text)).OfType<string>()];
            }

            var first = await _store.ReadAsync(BootPath, cancellationToken);
            var isFree = !candidate.IsNone
                && IdentityRules.ClaimName(candidate.Value, [], first.Exists ? first.Text : null) != NamingStep.Join;
            throw isFree ? new NameIsFreeException()
                : new BootUnavailableException(first.Exists
                    ? $"node {first.Text} took the name '{name}' first, but has not published its address yet; "
                        + $"if that node is permanently lost, delete {BootPath} (revision {first.Revision}) in the boot cluster"
                    : $"the boot cluster has no cluster named '{name}'");
        }
        finally
        {
            _turn.Release();
        }
    }

    /// <summary>Makes the cluster's entries what they should be: an address for each voter, and nobody else's.</summary>
    /// <param name="voters">Ids and Doozer addresses.</param>
    /// <param name="isOurs">Whether a node is, or was, of this cluster.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="BootUnavailableException">Not done, or not all of it.</exception>
    public async Task PublishAsync(
        IReadOnlyDictionary<string, string> voters, Func<string, bool> isOurs, CancellationToken cancellationToken)
    {
        await _turn.WaitAsync(cancellationToken);
        try
        {
            var entries = await _store.ListAsync(Directory, cancellationToken);
            if (entries.Count > 0 && !entries.Keys.Any(isOurs))
            {
                throw new BootUnavailableException(
                    $"{Directory} contains the addresses of another cluster of this name; rename one of the two clusters with -c");
            }

            foreach (var (id, address) in voters.Where(voter => !entries.TryGetValue(voter.Key, out var entry) || entry.Text != voter.Value))
            {
                await _store.TrySetAsync($"{Directory}/{id}", address, entries.GetValueOrDefault(id).Revision, cancellationToken);
            }

            foreach (var (id, entry) in entries.Where(entry => !voters.ContainsKey(entry.Key)))
            {
                await _store.TryDeleteAsync($"{Directory}/{id}", entry.Revision, cancellationToken);
            }
        }
        finally
        {
            _turn.Release();
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _turn.Dispose();
    }

    /// <summary>One look at the boot cluster, and what follows from it. Whether a change was made or not, also when the answer is lost, the next look tells.</summary>
    private async Task<NamingStep> StepAsync(string self, string address, CancellationToken cancellationToken)
    {
        var entries = await _store.ListAsync(Directory, cancellationToken);
        var first = await _store.ReadAsync(BootPath, cancellationToken);
        var own = entries.GetValueOrDefault(self);
        var step = IdentityRules.ClaimName(self, [.. entries.Keys], first.Exists ? first.Text : null);
        switch (step)
        {
            case NamingStep.TakeName:
                await _store.TrySetAsync(BootPath, self, first.Revision, cancellationToken);
                break;
            case NamingStep.Publish:
                await _store.TrySetAsync($"{Directory}/{self}", address, own.Revision, cancellationToken);
                break;
            case NamingStep.Withdraw:
                await _store.TryDeleteAsync($"{Directory}/{self}", own.Revision, cancellationToken);
                break;
        }

        return step;
    }

    private static string? RegisterOf(string doozer)
    {
        try
        {
            return HostAddress.Parse("-b", doozer, 8046).Plus("-b", SiloSettings.RegisterOffset).ToString();
        }
        catch (SettingsException)
        {
            // Another's entry, and no address: the others may do.
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Waiting for the boot cluster, which stores the addresses of this cluster. {Reason}")]
    private partial void LogWaiting(string reason);
}

/// <summary>The node that a cluster's name was left to has given it up, or was given up: whoever waits for it may bootstrap the cluster.</summary>
internal sealed class NameIsFreeException : Exception;
