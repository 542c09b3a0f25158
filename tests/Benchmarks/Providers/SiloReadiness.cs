using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Benchmarks.Providers;

/// <summary>Decides when a measurement may begin. A store with fewer voters would write faster.</summary>
internal static class SiloReadiness
{
    public const int Silos = 3;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);

    /// <summary>Waits until a started silo knows all silos, and until every embedded node votes.</summary>
    public static async Task WaitAsync(IServiceProvider silo, bool isEmbedded, CancellationToken cancellationToken)
    {
        var membership = silo.GetRequiredService<IClusterMembershipService>();
        while (membership.CurrentSnapshot.Members.Values.Count(member => member.Status == SiloStatus.Active) < Silos)
        {
            await Task.Delay(PollInterval, cancellationToken);
        }

        while (isEmbedded && await CountVotersAsync(silo, cancellationToken) < Silos)
        {
            await Task.Delay(PollInterval, cancellationToken);
        }
    }

    private static ValueTask<int> CountVotersAsync(IServiceProvider silo, CancellationToken cancellationToken) =>
        silo.GetRequiredService<IDoozer>().WalkAsync("/ctl/cal/*", cancellationToken: cancellationToken)
            .CountAsync(slot => slot.Value.Length > 0, cancellationToken);
}
