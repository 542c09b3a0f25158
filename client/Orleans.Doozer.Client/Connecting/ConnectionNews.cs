using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>An address that the application gave.</summary>
/// <param name="Address">The address.</param>
/// <param name="Problem">Why no node of the cluster answers there; null when one does.</param>
internal sealed record AddressState(string Address, string? Problem);

/// <summary>
/// Tells the log how the cluster stands, when that changes. A node that is left alone takes connections too, and can decide nothing: so the cluster is called connected once it has answered a
/// question that takes a majority of its nodes.
/// </summary>
/// <param name="logger">The log.</param>
/// <param name="connection">The connection.</param>
/// <param name="look">Finds out how the addresses stand.</param>
/// <param name="time">The clock.</param>
internal sealed class ConnectionNews(ILogger logger, ClusterConnection connection, Func<Task<IReadOnlyList<AddressState>>> look, TimeProvider time)
{
    /// <summary>So long the cluster may take for the first answer. An election takes less.</summary>
    public static readonly TimeSpan Patience = TimeSpan.FromSeconds(3);

    /// <summary>How long a node that restarts, or is slow, may be silent before that is told.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromSeconds(5);

    private bool _isNew;
    private bool _isUndecided;
    private volatile bool _wasHeldUp;
    private int _round;
    private int _asking;

    /// <summary>Finds out whether any node of the cluster answers, also one that the application did not name.</summary>
    public Func<Task<bool>> IsAnyThere { get; init; } = async () => (await look().ConfigureAwait(false)).Any(each => each.Problem is null);

    /// <summary>There is a connection, for the first time or again.</summary>
    public void Connected()
    {
        Volatile.Write(ref _isNew, true);
        Fewer();
    }

    /// <summary>Some connections are gone, but not all.</summary>
    public void Fewer()
    {
        // Nobody asks the cluster for a log that nobody reads.
        if (logger.IsEnabled(LogLevel.Warning))
        {
            _ = AskAsync(Interlocked.Increment(ref _round));
        }
    }

    /// <summary>A call had no answer. Nodes that stand still keep their connections open, so that nothing else tells of them.</summary>
    public void Doubted()
    {
        if (connection.Away is null && Volatile.Read(ref _asking) == 0)
        {
            Fewer();
        }
    }

    /// <summary>There is no connection any more.</summary>
    public void Lost(string nodes)
    {
        Interlocked.Increment(ref _round);
        Volatile.Write(ref _isUndecided, false);
        logger.Lost(nodes);
    }

    private bool IsOver(int round) => round != Volatile.Read(ref _round) || connection.IsEnded;

    private async Task AskAsync(int round)
    {
        Interlocked.Increment(ref _asking);
        try
        {
            // Whoever tells of a connection may hold a lock.
            await Task.WhenAny(connection.Opened, connection.Refused).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
            while (!IsOver(round) && !await DecidesAsync(round).ConfigureAwait(false))
            {
                await Task.Delay(Pause, time).ConfigureAwait(false);
            }
        }
        finally
        {
            Interlocked.Decrement(ref _asking);
        }

        if (!IsOver(round))
        {
            await TellAsync(round).ConfigureAwait(false);
        }
    }

    private async Task<bool> DecidesAsync(int round)
    {
        OwnTrouble.Suspect();
        var deciding = connection.Decides();
        if (await Task.WhenAny(deciding, Task.Delay(Patience, time)).ConfigureAwait(false) != deciding && !Volatile.Read(ref _isUndecided))
        {
            var isAnyThere = await IsAnyThere().ConfigureAwait(false);
            if (!deciding.IsCompleted && !IsOver(round) && !Interlocked.Exchange(ref _isUndecided, true))
            {
                Tell(isAnyThere);
            }
        }

        return await deciding.ConfigureAwait(false);
    }

    private void Tell(bool isAnyThere)
    {
        var own = OwnTrouble.Describe();
        _wasHeldUp = own is not null;
        if (own is not null)
        {
            logger.HeldUp(own);
        }
        else if (isAnyThere)
        {
            logger.Undecided();
        }
        else
        {
            logger.Silenced();
        }
    }

    private async Task TellAsync(int round)
    {
        var wasUndecided = Interlocked.Exchange(ref _isUndecided, false);
        if (!Interlocked.Exchange(ref _isNew, false))
        {
            if (wasUndecided && _wasHeldUp)
            {
                logger.HearsAgain();
            }
            else if (wasUndecided)
            {
                logger.DecidesAgain();
            }

            return;
        }

        var addresses = await look().ConfigureAwait(false);
        logger.Connected(string.Join(", ", addresses.Where(each => each.Problem is null).Select(each => each.Address)));
        if (addresses.All(each => each.Problem is null))
        {
            return;
        }

        await Task.Delay(Pause, time).ConfigureAwait(false);
        var silent = IsOver(round) ? [] : (await look().ConfigureAwait(false)).Where(each => each.Problem is not null).Select(each => $"{each.Address}: {each.Problem}").ToList();
        if (silent.Count > 0)
        {
            logger.Silent(string.Join("; ", silent));
        }
    }
}
