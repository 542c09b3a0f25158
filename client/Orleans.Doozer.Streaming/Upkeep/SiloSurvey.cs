using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Streaming;

/// <summary>Asks each active silo for its role. Orleans' membership does not show which silos have a provider.</summary>
internal sealed partial class SiloSurvey(IServiceProvider services, StreamStore store) : IDisposable
{
    /// <summary>The argument that turns the command for the location into a question for the role.</summary>
    public const string Question = "role";

    private static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    private readonly IClusterMembershipService _membership = services.GetRequiredService<IClusterMembershipService>();
    private readonly ILogger _logger = services.GetRequiredService<ILogger<SiloSurvey>>();
    private readonly ConcurrentDictionary<SiloAddress, ProviderRole> _roles = [];
    private readonly CancellationTokenSource _disposed = new();

    /// <summary>Occurs when a silo's role has become known.</summary>
    public event Action? Changed;

    public SiloAddress Self { get; } = services.GetRequiredService<ILocalSiloDetails>().SiloAddress;

    public ProviderRole OwnRole => store.Keys.Encrypts ? ProviderRole.EncryptingReader : ProviderRole.Reader;

    /// <summary>Returns what is known now, and starts to ask the silos that are new.</summary>
    public ProviderRoles GetRoles()
    {
        var roles = new Dictionary<SiloAddress, ProviderRole> { [Self] = OwnRole };
        foreach (var silo in _membership.CurrentSnapshot.Members.Keys.Where(silo => IsActive(silo) && !silo.Equals(Self)))
        {
            if (_roles.TryAdd(silo, ProviderRole.Unknown))
            {
                Task.Run(() => FollowAsync(silo)).Ignore();
            }

            roles[silo] = _roles.GetValueOrDefault(silo);
        }

        foreach (var silo in _roles.Keys.Where(silo => !IsActive(silo)))
        {
            _roles.TryRemove(silo, out _);
        }

        return new(roles);
    }

    /// <summary>Sends a command's argument to each active silo that has the provider, and fails unless all answer.</summary>
    public Task SendToReadersAsync(object argument) => Task.WhenAll(GetRoles().Readers.Select(silo => SendAsync(silo, argument)));

    // The source has no timer to release, and the loops that it cancels still read its token.
    public void Dispose() => _disposed.Cancel();

    private bool IsActive(SiloAddress silo) => _membership.CurrentSnapshot.GetSiloStatus(silo) == SiloStatus.Active;

    private async Task FollowAsync(SiloAddress silo)
    {
        using var scope = UnsampledScope.Start();
        while (IsActive(silo))
        {
            var role = await AskAsync(silo).ConfigureAwait(false);
            if (role != ProviderRole.Unknown)
            {
                _roles[silo] = role;
                Changed?.Invoke();
                return;
            }

            await Task.Delay(RetryPause, store.Time, _disposed.Token).ConfigureAwait(false);
        }
    }

    private async Task<ProviderRole> AskAsync(SiloAddress silo)
    {
        try
        {
            return await SendAsync(silo, Question).ConfigureAwait(false);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            LogUnanswered(_logger, exception, silo, store.Provider);
            return ProviderRole.Unknown;
        }
    }

    private async Task<ProviderRole> SendAsync(SiloAddress silo, object argument)
    {
        if (!services.GetRequiredService<IClusterManifestProvider>().Current.Silos.TryGetValue(silo, out var manifest))
        {
            return ProviderRole.Unknown;
        }

        if (!OrleansInternals.HasStreams(manifest))
        {
            return ProviderRole.None;
        }

        try
        {
            var answer = await services.GetRequiredService<OrleansInternals>().SendCommandAsync(
                services.GetRequiredService<IGrainFactory>(), silo, store.Provider, ClientLocationCheck.Command, argument)
                .ConfigureAwait(false);
            return Enum.TryParse(answer as string, out ProviderRole role) ? role : ProviderRole.Reader;
        }
        catch (Exception exception) when (exception is ArgumentException || exception.GetType() == typeof(OrleansException))
        {
            // Orleans throws the first if no provider has the name, and the second if the provider is of another kind.
            return ProviderRole.None;
        }
    }

    [LoggerMessage(1, LogLevel.Debug, "The silo {Silo} did not report whether it has the stream provider '{Provider}'")]
    private static partial void LogUnanswered(ILogger logger, Exception exception, SiloAddress silo, string provider);
}
