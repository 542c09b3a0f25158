using System.Net;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Slows down brute-force attacks on secrets, across all connections. Each address has a few permits for concurrent checks, and a
/// failed check holds its permit for one second. A correct secret waits only while wrong ones arrive from the same address.
/// </summary>
public sealed class GuessLimiter(TimeProvider time)
{
    /// <summary>The maximum number of wrong secrets that are checked per address and second.</summary>
    public const int GuessesASecond = 20;

    private static readonly TimeSpan Penalty = TimeSpan.FromSeconds(1);

    // Addresses are hashed onto a fixed set of semaphores, so an attacker with many addresses uses no additional memory.
    private readonly SemaphoreSlim[] _lines =
        [.. Enumerable.Range(0, 1024).Select(_ => new SemaphoreSlim(GuessesASecond))];

    /// <summary>Waits for a permit of the client's address, and then checks a secret with <paramref name="isRight"/>.</summary>
    /// <returns>Whether the secret was correct.</returns>
    public async ValueTask<bool> TryAsync(EndPoint? client, Func<ValueTask<bool>> isRight, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(isRight);
        var line = _lines[(AddressGroup.Of(client).GetHashCode() & int.MaxValue) % _lines.Length];

        // A client may send all its requests and then disconnect, so cancellation applies only to checks that must wait.
        if (!line.Wait(0, CancellationToken.None))
        {
            await line.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        var right = false;
        try
        {
            right = await isRight().ConfigureAwait(false);
            return right;
        }
        finally
        {
            _ = LeaveAsync(line, right);
        }
    }

    private async Task LeaveAsync(SemaphoreSlim line, bool wasRight)
    {
        if (!wasRight)
        {
            await Task.Delay(Penalty, time).ConfigureAwait(false);
        }

        line.Release();
    }
}
