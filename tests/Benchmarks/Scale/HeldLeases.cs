using Orleans.Doozer.Benchmarks.Sessions;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Benchmarks.Scale;

/// <summary>Holds many leases and renews them as their clients would.</summary>
internal sealed class HeldLeases(OrleansSession session)
{
    /// <summary>The TTL of each lease.</summary>
    public static readonly TimeSpan Time = TimeSpan.FromSeconds(10);
    private readonly IDoozer _doozer = session.Doozer;

    /// <summary>Acquires leases.</summary>
    public async Task<LeaseId[]> TakeAsync(int count)
    {
        LeaseId[] leases = [.. Enumerable.Range(0, count).Select(_ => LeaseId.Create())];
        await Parallel.ForEachAsync(leases.Chunk(DoozerTransaction.MaxParts), async (part, _) =>
        {
            var transaction = _doozer.Transaction();
            foreach (var lease in part)
            {
                transaction.Set(lease.Path, LeaseFile.Format(Time, "benchmark"));
            }

            await transaction.CommitAsync(CancellationToken.None);
        });
        return leases;
    }

    /// <summary>Renews the leases four times per TTL until canceled.</summary>
    /// <returns>The number of leases lost meanwhile.</returns>
    public async Task<int> KeepAsync(LeaseId[] leases, CancellationToken cancellationToken)
    {
        var lost = 0;
        while (!cancellationToken.IsCancellationRequested)
        {
            lost = await RenewAsync(leases);
            await Task.Delay(Time / 4, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return lost;
    }

    /// <summary>Renews the leases once.</summary>
    /// <returns>The number of leases that no longer exist.</returns>
    public async Task<int> RenewAsync(LeaseId[] leases)
    {
        var lost = 0;
        foreach (var part in leases.Chunk(StoreBatches.MaxLeases))
        {
            lost += (await _doozer.AskLeasesAsync(part, prolong: true, CancellationToken.None)).Count(left => left is null);
        }

        return lost;
    }
}
