using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer;

/// <summary>
/// Reports to every storage silo that this routing silo is stopping, until the membership shows that. Voters that stop at the
/// same time then wait for its grains. The report is repeated, so that they do not wait for a silo that has crashed meanwhile.
/// </summary>
/// <remarks>The report is an entry in the context of an ordinary call, which an older node answers without an error.</remarks>
internal sealed class StopReporter(IServiceProvider services) : IDisposable
{
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);

    // Like the host's shutdown timeout, this uses real time.
    private readonly PeriodicTimer _timer = new(Timeout.InfiniteTimeSpan);
    private bool _hasBegun;

    /// <summary>Begins to report, unless it already has or this process is no routing silo.</summary>
    public void Begin()
    {
        if (!Interlocked.Exchange(ref _hasBegun, true))
        {
            BackgroundWork.StartAsync(ReportAsync).Ignore();
        }
    }

    public void Dispose() => _timer.Dispose();

    private async Task ReportAsync()
    {
        if (services.GetService<ILocalSiloDetails>() is not { } self || !SiloRoles.IsRouting(services))
        {
            return;
        }

        var router = (StoreRouter)services.GetRequiredService<IStoreRouter>();
        var members = new SiloMembers(services);
        RequestContext.Set(CallingSilo.StoppingKey, self.SiloAddress.ToParsableString());
        Dictionary<GrainId, Task> calls = [];
        _timer.Period = Interval;

        // Orleans logs an error for a call during the last steps of a stop. A prompt stop has left before the first report.
        while (await _timer.WaitForNextTickAsync().ConfigureAwait(false)
            && members.ReadStatus(self.SiloAddress) == SiloStatus.Active)
        {
            // A storage silo that does not answer has at most one pending call. A failed report needs only the next one.
            foreach (var grain in router.ListStoreGrains().Where(grain => calls.GetValueOrDefault(grain)?.IsCompleted != false))
            {
                calls[grain] = services.GetRequiredService<IGrainFactory>().GetGrain<IStoreGrain>(grain).Route();
                calls[grain].Ignore();
            }
        }
    }
}
