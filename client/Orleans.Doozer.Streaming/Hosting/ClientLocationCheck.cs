using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Orleans.Providers.Streams.Common;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Fails the start of an Orleans client that would publish where no silo reads. Orleans accepts a client with another
/// <c>ServiceId</c>, and the store would acknowledge its events.
/// </summary>
internal sealed partial class ClientLocationCheck(IServiceProvider services, string name)
    : ILifecycleParticipant<IClusterClientLifecycle>
{
    /// <summary>The command that a silo's adapter answers with its <see cref="StreamStore.Location"/>.</summary>
    public const int Command = (int)PersistentStreamProviderCommand.AdapterCommandStartRange;

    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public void Participate(IClusterClientLifecycle lifecycle) =>
        lifecycle.Subscribe($"{nameof(ClientLocationCheck)}-{name}", ServiceLifecycleStage.Active, CheckAsync);

    private async Task CheckAsync(CancellationToken cancellationToken)
    {
        var store = services.GetRequiredKeyedService<StreamStore>(name);
        var locations = await AskSilosAsync(store.Time, cancellationToken).ConfigureAwait(false);
        if (locations is [var other, ..] && !locations.Contains(store.Location))
        {
            throw new OrleansConfigurationException(
                $"The stream provider '{name}' cannot start: this client would publish to {store.Location}, but the silos read "
                + $"{other}. Give the client the silos' Orleans:ServiceId and Store.");
        }
    }

    private async Task<List<string>> AskSilosAsync(TimeProvider time, CancellationToken cancellationToken)
    {
        try
        {
            var answers = services.GetRequiredService<IGrainFactory>().GetGrain<IManagementGrain>(0)
                .SendControlCommandToProvider<PersistentStreamProvider>(name, Command, arg: null, cancellationToken);
            answers.Ignore();
            return [.. (await answers.WaitAsync(Timeout, time, cancellationToken).ConfigureAwait(false)).OfType<string>()];
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            // One silo that has crashed, or is not upgraded yet, must not keep a client from starting.
            LogUnchecked(services.GetRequiredService<ILogger<ClientLocationCheck>>(), exception, name);
            return [];
        }
    }

    [LoggerMessage(1, LogLevel.Warning,
        "The settings of the stream provider '{Provider}' were not compared with those of the silos, because a silo lacks the "
        + "provider or did not answer. Check that every silo adds it, with this client's ServiceId and Store.")]
    private static partial void LogUnchecked(ILogger logger, Exception exception, string provider);
}
