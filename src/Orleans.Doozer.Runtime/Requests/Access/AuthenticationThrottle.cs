using System.ComponentModel;
using System.Net;

namespace Orleans.Doozer.Runtime.Access;

/// <summary>
/// Slows down brute-force attacks on secrets, across all connections. Each address has a few permits for concurrent checks, and a
/// failed check holds its permit for one second. A correct secret waits only while wrong ones arrive from the same address.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class AuthenticationThrottle(TimeProvider time)
{
    /// <summary>The maximum number of wrong secrets that are checked per address and second.</summary>
    public const int FailuresPerSecond = 20;

    private static readonly TimeSpan Penalty = TimeSpan.FromSeconds(1);

    // Addresses are hashed onto a fixed set of semaphores, so an attacker with many addresses uses no additional memory.
    private readonly SemaphoreSlim[] _permits =
        [.. Enumerable.Range(0, 1024).Select(_ => new SemaphoreSlim(FailuresPerSecond))];

    /// <summary>Waits for a permit of the client's address, and then checks a secret with <paramref name="verify"/>.</summary>
    /// <returns>Whether the secret was correct.</returns>
    public async ValueTask<bool> TryAsync(EndPoint? client, Func<ValueTask<bool>> verify, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(verify);
        var permits = _permits[(AddressGroup.Of(client).GetHashCode() & int.MaxValue) % _permits.Length];

        // A client may send all its requests and then disconnect, so cancellation applies only to checks that must wait.
        if (!permits.Wait(0, CancellationToken.None))
        {
            await permits.WaitAsync(cancellationToken).ConfigureAwait(false);
        }

        var isValid = false;
        try
        {
            isValid = await verify().ConfigureAwait(false);
            return isValid;
        }
        finally
        {
            _ = ReleaseAsync(permits, isValid);
        }
    }

    private async Task ReleaseAsync(SemaphoreSlim permits, bool wasValid)
    {
        if (!wasValid)
        {
            await Task.Delay(Penalty, time).ConfigureAwait(false);
        }

        permits.Release();
    }
}
