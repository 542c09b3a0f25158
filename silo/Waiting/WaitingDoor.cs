using Orleans.Doozer.Clustering;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Protocol.Cluster;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Runtime.Stores;
using Orleans.Doozer.Viewer;

namespace Doozer.Silo.Waiting;

/// <summary>
/// Answers at the node's port while the node waits for others: without a silo nobody else does, and only the log would know why nothing works. <c>doozer status</c> is told
/// what the node waits for; all others are sent on to another node. As a part of the host it makes way for the node's own gateway, once the silo has started.
/// </summary>
internal sealed class WaitingDoor : IHostedService, IAsyncDisposable
{
    // Who starts beside others that run is ready before, and its port stays closed until then.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan LookInterval = TimeSpan.FromSeconds(2);
    private readonly SiloSettings _settings;
    private readonly NodeIdentity _identity;
    private readonly Func<bool> _isFull;
    private readonly ViewerNode _shown;
    private readonly TimeProvider _time;
    private readonly Action<string> _say;
    private readonly CancellationTokenSource _ending = new();
    private readonly Task _running;
    private readonly RegisterNode? _register;
    private volatile string _waits;
    private string? _said;

    /// <summary>Opens it after a while.</summary>
    /// <param name="settings">The node's settings.</param>
    /// <param name="identity">Who it is.</param>
    /// <param name="isFull">Whether its disk is full, which may be why it waits.</param>
    /// <param name="shown">The web view, which says the same.</param>
    /// <param name="waits">What the node begins with.</param>
    /// <param name="time">Says when.</param>
    /// <param name="say">The log, for whoever does not ask.</param>
    /// <param name="register">The source of which nodes are missing.</param>
    public WaitingDoor(
        SiloSettings settings, NodeIdentity identity, Func<bool> isFull, ViewerNode shown, string waits, TimeProvider time,
        Action<string> say, RegisterNode? register = null)
    {
        _register = register;
        (_settings, _identity, _isFull, _shown, _waits, _time, _say) = (settings, identity, isFull, shown, waits, time, say);
        shown.Explain(waits);
        _running = Task.Run(RunAsync);
    }

    /// <summary>The silo has started: the gateway is next.</summary>
    public Task StartAsync(CancellationToken cancellationToken) => DisposeAsync().AsTask();

    /// <inheritdoc/>
    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        await _ending.CancelAsync();
        await _running;
    }

    private async Task RunAsync()
    {
        await PauseAsync(Patience);
        while (!_ending.IsCancellationRequested)
        {
            try
            {
                await AnswerAsync();
            }
            catch (ObjectDisposedException)
            {
                // The register could not start, and its own exception says why.
            }
            catch (Exception exception)
            {
                // The node starts all the same: what is wrong with this door concerns only those who ask here.
                if (!_ending.IsCancellationRequested)
                {
                    Say($"cannot serve startup status on {_settings.Name}; retrying: {exception.Message}");
                }
            }

            await PauseAsync(LookInterval);
        }
    }

    private async Task PauseAsync(TimeSpan time) => await Task.Delay(time, _time, _ending.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    /// <summary>Answers until the node waits no more.</summary>
    private async Task AnswerAsync()
    {
        var builder = WebApplication.CreateEmptyBuilder(new WebApplicationOptions { ApplicationName = "doozerd" });
        SiloProcess.AddLogging(builder.Logging, SiloConfiguration.AddLogging(new ConfigurationManager(), Environment.CurrentDirectory));
        builder.Services.AddSingleton<IStoreNodes>(new WaitingNode(_settings, _identity, _isFull, () => _waits));
        SiloProcess.Listen(builder, _settings);
        builder.Services.Configure<DoozerGatewayOptions>(gateway =>
        {
            gateway.Waits = () => _waits;
            gateway.Notices = () => SecurityNotices.Of(_settings, _time).Concat(DiskNotices.Of($"{_settings.Name}", _settings.DataDirectory));
        });
        await using var app = builder.Build();
        await app.StartAsync(_ending.Token);
        while (true)
        {
            await LookAsync();
            await Task.Delay(LookInterval, _time, _ending.Token);
        }
    }

    private async Task LookAsync()
    {
        if (_register is not { } register)
        {
            return;
        }

        if (register.WaitsForCluster is { } waits)
        {
            // The register writes that into the log itself.
            _waits = waits;
        }
        else if (register.ClusterId.Length > 0)
        {
            var (here, replaced, silent) = await register.CountAcceptorsAsync(_ending.Token);
            var lost = LostDisks.Explain(here, replaced, silent);
            if (lost is not null && silent.FirstOrDefault(node => register.WhyRefused(node) is not null) is { } other)
            {
                lost = $"{other} is running and rejects this node: {register.WhyRefused(other)}; give all nodes the same secret, or certificates from one CA";
            }

            _waits = lost ?? "the node is starting";
            if (lost is not null)
            {
                Say($"this node is waiting: {lost}");
            }
        }

        _shown.Explain(_waits);
    }

    private void Say(string text)
    {
        if (_said != text)
        {
            _said = text;
            _say(text);
        }
    }
}
