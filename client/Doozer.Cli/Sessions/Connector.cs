using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Sessions;

/// <summary>Keeps one connection to one of the cluster's servers, and finds the next server when it breaks.</summary>
internal sealed class Connector(DoozerUri uri, CliConsole console) : IDisposable
{
    /// <summary>A node that stands still lets everybody connect and says nothing: after so long the next one is tried beside it.</summary>
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(500);

    private readonly SemaphoreSlim gate = new(1, 1);
    private readonly HashSet<ServerAddress> leftOut = [];
    private readonly Dictionary<ServerAddress, string> notServing = [];
    private readonly Outage outage = new(console.Time, console.Random);
    private WireConnection? current;
    private long connectedAt;
    private int silent;
    private bool hasServed;

    /// <summary>Told once per outage, after a while, for a command that runs in the foreground.</summary>
    internal Action<string>? Notice { get; set; }

    /// <summary>After so long without one answer it gives up.</summary>
    internal TimeSpan Patience { get; set; } = Outage.Limit;

    /// <summary>Told after each break, once there is a connection again.</summary>
    internal Action? Reconnected { get; set; }

    internal TimeProvider Time => console.Time;

    internal DoozerUri Uri => uri;

    /// <summary>The open connection, or a new one, but to none of the excluded servers: the first time one round over all addresses, after a break many.</summary>
    internal async Task<WireConnection> GetAsync(HashSet<ServerAddress> excluded, CancellationToken cancellationToken)
    {
        await gate.WaitAsync(cancellationToken);
        try
        {
            if (current is not { IsOpen: true })
            {
                current = current is { } broken
                    ? await ReconnectAsync(broken, excluded, cancellationToken)
                    : await ConnectAnyAsync(Shuffle(excluded), cancellationToken);
                connectedAt = console.Time.GetTimestamp();
            }

            return current;
        }
        finally
        {
            gate.Release();
        }
    }

    /// <summary>A server answered: what went wrong before is over.</summary>
    internal void Answered()
    {
        outage.End();
        lock (leftOut)
        {
            leftOut.Clear();
            notServing.Clear();
            hasServed = true;
        }
    }

    /// <summary>The node here cannot serve yet. At the beginning that is as good as no node; after a break it is waited for, as for one that is down.</summary>
    internal void PassOver(WireConnection connection, string reason)
    {
        connection.Dispose();
        lock (leftOut)
        {
            notServing[connection.Address] = reason;
            if (!hasServed)
            {
                Interlocked.CompareExchange(ref current, null, connection);
            }
        }
    }

    /// <summary>Another store is at this address: the next connection leads elsewhere. False when there is no other address.</summary>
    internal bool TryLeaveOut(WireConnection connection)
    {
        connection.Dispose();
        lock (leftOut)
        {
            leftOut.Add(connection.Address);
            return uri.Addresses.Any(address => !leftOut.Contains(address));
        }
    }

    /// <summary>A WAIT was under way for a while: its silence was service, so the break begins a new outage.</summary>
    internal void LostWhileWaiting()
    {
        if (console.Time.GetElapsedTime(connectedAt) >= Outage.NoticeAfter)
        {
            outage.End();
        }
    }

    /// <summary>Leaves this server for good; the next call starts afresh among the others.</summary>
    internal void Drop(WireConnection connection)
    {
        connection.Dispose();
        current = null;
    }

    /// <inheritdoc/>
    public void Dispose()
    {
        current?.Dispose();
        gate.Dispose();
    }

    private async Task<WireConnection> ReconnectAsync(
        WireConnection broken, HashSet<ServerAddress> excluded, CancellationToken cancellationToken)
    {
        broken.Dispose();
        silent = broken.HasAnswered || broken.StoodStill ? 0 : silent + 1;
        if (uri.Identity is { } identity && silent == NotAdmittedException.HangUpsMax)
        {
            throw new NotAdmittedException(broken.Address, NotAdmittedException.AfterHangUps(identity));
        }

        outage.Begin();
        string tried = $"{broken.Address} ({ReasonOf(broken.Address) ?? (broken.StoodStill ? "unresponsive" : "connection broke")})";
        while (true)
        {
            TimeSpan delay = outage.NextDelay();
            if (outage.Elapsed + delay >= Patience)
            {
                throw new CommandException($"connection lost: no answer for {Patience.TotalSeconds:0} s; tried {tried}");
            }

            await PauseAsync(broken.Address, delay, cancellationToken);
            try
            {
                WireConnection connection = await ConnectAnyAsync(Shuffle(excluded, last: broken.Address), cancellationToken);
                Reconnected?.Invoke();
                return connection;
            }
            catch (CannotConnectException exception)
            {
                tried = string.Join(", ", exception.Failures);
            }
        }
    }

    // The delay is split where the notice falls due, so that it comes at its time and not with the next attempt.
    private async Task PauseAsync(ServerAddress lost, TimeSpan delay, CancellationToken cancellationToken)
    {
        TimeSpan untilNotice = Outage.NoticeAfter - outage.Elapsed;
        if (!outage.IsNoticed && untilNotice <= delay)
        {
            TimeSpan before = untilNotice > TimeSpan.Zero ? untilNotice : TimeSpan.Zero;
            await console.DelayAsync(before, cancellationToken);
            outage.IsNoticed = true;
            Notice?.Invoke($"doozer: lost the connection to {lost}, reconnecting ...");
            delay -= before;
        }

        if (delay > TimeSpan.Zero)
        {
            await console.DelayAsync(delay, cancellationToken);
        }
    }

    private async Task<WireConnection> ConnectAnyAsync(List<ServerAddress> candidates, CancellationToken cancellationToken)
    {
        using var decided = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var failures = new List<ConnectFailure>();
        var attempts = new List<Task<Attempt>>();
        CommandException? refusal = null;
        for (int next = 0; next < candidates.Count || attempts.Count > 0;)
        {
            if (next < candidates.Count)
            {
                attempts.Add(TryOpenAsync(candidates[next++], decided.Token));
            }

            TimeSpan patience = next < candidates.Count ? HeadStart : Timeout.InfiniteTimeSpan;
            await ((Task)Task.WhenAny(attempts)).WaitAsync(patience, console.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancellationToken.ThrowIfCancellationRequested();
            if (attempts.Find(attempt => attempt.IsCompleted) is not { } ended)
            {
                continue;
            }

            attempts.Remove(ended);
            Attempt result = await ended;
            if (result.Connection is not null)
            {
                await decided.CancelAsync();
                attempts.ForEach(late => _ = DropAsync(late));
                return result.Connection;
            }

            refusal ??= result.Refusal;
            failures.AddRange(result.Failure is { } failure ? [failure] : []);
        }

        lock (leftOut)
        {
            failures.AddRange(notServing.Where(node => failures.All(failure => failure.Address != node.Key)).Select(node => new ConnectFailure(node.Key, node.Value)).ToList());
        }

        // One node may have another secret than all others: only when nobody lets this program in, that is what is wrong.
        throw refusal ?? new CannotConnectException([.. failures.OrderBy(failure => uri.Addresses.TakeWhile(address => address != failure.Address).Count())]);
    }

    private string? ReasonOf(ServerAddress address)
    {
        lock (leftOut)
        {
            return notServing.GetValueOrDefault(address);
        }
    }

    private async Task<Attempt> TryOpenAsync(ServerAddress candidate, CancellationToken cancellationToken)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        timeout.CancelAfter(ConnectFailure.Patience);
        try
        {
            return new(await WireConnection.OpenAsync(uri, candidate, timeout.Token, console.Time));
        }
        catch (CommandException exception)
        {
            return new(Refusal: exception);
        }
        catch (Exception exception) when (exception is SocketException or ConnectionLostException or OperationCanceledException)
        {
            return new(Failure: new ConnectFailure(candidate, ConnectFailure.Describe(exception)));
        }
    }

    private static async Task DropAsync(Task<Attempt> late) => (await late).Connection?.Dispose();

    private List<ServerAddress> Shuffle(HashSet<ServerAddress> excluded, ServerAddress? last = null)
    {
        HashSet<ServerAddress> without;
        lock (leftOut)
        {
            without = [.. excluded, .. leftOut, .. notServing.Keys.Where(_ => !hasServed)];
        }

        List<ServerAddress> left = [.. uri.Addresses.Distinct().Where(address => !without.Contains(address) && address != last)];
        var order = new List<ServerAddress>(left.Count + 1);
        while (left.Count > 0)
        {
            int index = console.Random.Next(left.Count);
            order.Add(left[index]);
            left.RemoveAt(index);
        }

        if (last is { } broken && !without.Contains(broken))
        {
            order.Add(broken);
        }

        return order;
    }

    private sealed record Attempt(WireConnection? Connection = null, CommandException? Refusal = null, ConnectFailure? Failure = null);
}
