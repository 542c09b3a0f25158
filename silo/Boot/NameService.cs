using Orleans.Doozer;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Silo.Boot;

/// <summary>
/// Registers a cluster's name in the boot cluster, as the original Doozer does in boot.go. <c>/ctl/boot/NAME</c> holds the
/// first node to claim the name, and only that node may bootstrap the cluster (<see cref="IdentityRules.ClaimName"/>).
/// <c>/ctl/ns/NAME/ID</c> holds each voter's client address. A node stores its id before it claims the name, so it resumes the
/// bootstrap after a crash.
/// </summary>
internal sealed partial class NameService(DoozerUri uri, string name, TimeProvider time, ILogger<NameService> logger)
    : IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan LogInterval = TimeSpan.FromSeconds(10);
    private readonly BootStore _store = new(uri);
    private readonly SemaphoreSlim _lock = new(1);

    private string BootPath => ControlPaths.BootstrapNodeOf(name);

    private string Directory => ControlPaths.AddressesOf(name);

    /// <summary>
    /// Claims the name, if it is free, for a node that has no cluster. Retries until the boot cluster responds.
    /// </summary>
    /// <returns>Whether this node is the first and bootstraps the cluster.</returns>
    public async Task<bool> ClaimAsync(NodeId self, string address, CancellationToken cancellationToken)
    {
        long? loggedAt = null;
        while (true)
        {
            try
            {
                var step = await StepAsync(self.Value, address, cancellationToken);
                if (step is NamingStep.Bootstrap or NamingStep.Join)
                {
                    return step == NamingStep.Bootstrap;
                }
            }
            catch (BootUnavailableException exception)
            {
                if (loggedAt is not { } at || time.GetElapsedTime(at) >= LogInterval)
                {
                    loggedAt = time.GetTimestamp();
                    LogWaiting(exception.Message);
                }

                await Task.Delay(RetryDelay, time, cancellationToken);
            }
        }
    }

    /// <summary>Finds the membership register addresses of the cluster's voters.</summary>
    /// <param name="candidate">This node, if it may bootstrap the cluster once the name is free; otherwise none.</param>
    /// <exception cref="IOException">No address is published, or the boot cluster does not respond.</exception>
    /// <exception cref="NameIsFreeException">No other node holds the claim to bootstrap the cluster.</exception>
    public async Task<IReadOnlyList<string>> FindRegistersAsync(NodeId candidate, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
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
            _lock.Release();
        }
    }

    /// <summary>Publishes the address of each voter and deletes all other entries.</summary>
    /// <param name="voters">The client addresses by node id.</param>
    /// <param name="isOurs">Determines whether a node is or was a member of this cluster.</param>
    /// <exception cref="BootUnavailableException">The update failed, possibly after some of its writes.</exception>
    public async Task PublishAsync(
        IReadOnlyDictionary<string, string> voters, Func<string, bool> isOurs, CancellationToken cancellationToken)
    {
        await _lock.WaitAsync(cancellationToken);
        try
        {
            var entries = await _store.ListAsync(Directory, cancellationToken);
            if (entries.Count > 0 && !entries.Keys.Any(isOurs))
            {
                throw new BootUnavailableException(
                    $"{Directory} contains the addresses of another cluster of this name; "
                    + "rename one of the two clusters with -c");
            }

            var changed = voters.Where(voter => !entries.TryGetValue(voter.Key, out var entry) || entry.Text != voter.Value);
            foreach (var (id, address) in changed)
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
            _lock.Release();
        }
    }

    public void Dispose()
    {
        _store.Dispose();
        _lock.Dispose();
    }

    /// <summary>
    /// Reads the boot cluster and performs the next step of the claim. The following read shows whether a write was applied,
    /// even if its response was lost.
    /// </summary>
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
            // Another client wrote an entry that is not an address. The remaining entries may suffice.
            return null;
        }
    }

    [LoggerMessage(1, LogLevel.Warning, "Waiting for the boot cluster, which stores the addresses of this cluster. {Reason}")]
    private partial void LogWaiting(string reason);
}

/// <summary>The claim on the cluster's name was withdrawn or deleted, so a waiting node may bootstrap the cluster.</summary>
internal sealed class NameIsFreeException : Exception;
