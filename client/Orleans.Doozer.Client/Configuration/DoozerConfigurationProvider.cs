using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Keeps an application's settings in sync with the files of a directory.</summary>
internal sealed class DoozerConfigurationProvider(
    DoozerConfigurationSource source, Func<IDoozer> connect, StrongBox<bool> hasDecrypted)
    : ConfigurationProvider, IClusterWorker, ISettingsSource, IDisposable
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan HostStartTimeout = TimeSpan.FromMilliseconds(500);

    // This is the longest timeout that a blocking wait accepts.
    private static readonly TimeSpan MaxWait = TimeSpan.FromMilliseconds(int.MaxValue);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _initialLoad = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SettingsCache? _cache =
        source.LastCopy is { } path ? new(path, new(source.Directory, source.Addresses), source.Warn) : null;

    private readonly StallMonitor _stalls =
        new(source.Time, problem => source.Warn($"The settings below {source.Directory} may be stale: {problem}."));

    private readonly SettingDecoder _decoder = new(ValueCodec.Create(source.EncryptionKeys), hasDecrypted);
    private readonly KeyLog _keyLog = new($"the settings below {source.Directory}", () => source.Logger, source.Warn);
    private readonly ConcurrentDictionary<string, bool> _reportedWarnings = [];
    private volatile SettingTable _settings = SettingTable.Empty;
    private volatile IDoozer? _client;
    private volatile string? _problem;
    private volatile bool _isReloading;
    private volatile bool _hasSettings;

    /// <summary>Gets whether the settings may have changed without all listeners having been notified yet.</summary>
    public bool IsReloading => _isReloading;

    /// <summary>Gets a task that completes when changes no longer arrive, because the provider or its host has stopped.</summary>
    public Task Following { get; private set; } = Task.CompletedTask;

    public bool LoadsAfterHostStart { get; private set; }

    /// <summary>Returns the providers in a configuration, including those of chained configurations.</summary>
    public static IEnumerable<DoozerConfigurationProvider> FindAll(IConfiguration? configuration) =>
        ((configuration as IConfigurationRoot)?.Providers ?? []).SelectMany(provider => provider switch
        {
            DoozerConfigurationProvider own => [own],
            ChainedConfigurationProvider chained => FindAll(chained.Configuration),
            _ => Enumerable.Empty<DoozerConfigurationProvider>(),
        });

    /// <summary>Describes a failure whose message may quote a decrypted setting. Returns null if the message is safe.</summary>
    public static string? Redact(Exception failure, IConfiguration? configuration)
    {
        var providers = FindAll(configuration).ToList();
        if (!providers.Exists(provider => provider._decoder.HasDecrypted))
        {
            return null;
        }

        return SettingDecoder.DescribeWithoutValues(failure, providers.SelectMany(provider => provider.Data.Keys));
    }

    public string? DescribeUnloaded() =>
        _client is null || _hasSettings ? null : $"the settings below {source.Directory} are missing: {_problem}";

    public async Task<string?> FindProblemAsync(CancellationToken cancellationToken)
    {
        var problem = ReportIfDisposed() ?? _stalls.Describe() ?? _problem;
        try
        {
            // A watch waits through an outage without an error, and this client may use another cluster than the application.
            if (problem is null && _client is { } client)
            {
                await client.RevisionAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            }
        }
        catch (DoozerException exception)
        {
            problem = exception.Message;
        }

        return problem is null ? _cache?.Problem : $"the settings below {source.Directory} may be stale: {problem}";
    }

    /// <summary>Overrides a setting until the next change arrives.</summary>
    public override void Set(string key, string? value)
    {
        lock (_lock)
        {
            Use(_settings.With(key, value));
        }
    }

    /// <summary>Lists a section's children. Binding calls this for every key, and the base method scans all keys.</summary>
    public override IEnumerable<string> GetChildKeys(IEnumerable<string> earlierKeys, string? parentPath) =>
        [.. _settings.ChildrenOf(parentPath).Concat(earlierKeys).Order(ConfigurationKeyComparer.Instance)];

    /// <inheritdoc/>
    /// <exception cref="DoozerUnavailableException">The cluster did not answer, and there is no last copy.</exception>
    public override void Load()
    {
        if (_client is not null)
        {
            // The application is reloading its whole configuration. The watch already keeps this provider up to date.
            return;
        }

        if (OpenApiBuildDetector.IsGenerator(source.EntryAssemblyName))
        {
            return;
        }

        var doozer = connect();
        _keyLog.Start(source.EncryptionKeys);
        (_client, _problem) = (doozer, "they have not been loaded yet");

        // The copy must be known before the cluster's answer can overwrite it.
        var copy = _cache?.Read();
        Following = BackgroundWork.StartAsync(() => FollowAsync(doozer));

        // .NET loads configuration synchronously, so the calling thread has to block.
        var timeout = source.GetStartupTimeout(copy is not null);
        var isHostUnstarted = IsHostUnstarted(doozer);
        LoadsAfterHostStart = isHostUnstarted;
        if (isHostUnstarted && copy is null && !source.Optional)
        {
            Dispose();
            throw new InvalidOperationException(
                $"The settings below {source.Directory} cannot be read yet: they come through this application's own silo or "
                + "Orleans client, and its host is not started. "
                + "Add them after 'await app.StartAsync()', or set Optional or LastCopy to load them once the host has started.");
        }

        WaitForInitialLoad(doozer, isHostUnstarted ? TimeSpan.Zero : timeout);

        lock (_lock)
        {
            // Completing the task makes later failures go to the report callback, because no caller waits for them.
            if (!_initialLoad.TrySetResult())
            {
                if (_initialLoad.Task.IsFaulted)
                {
                    Dispose();
                }

                _initialLoad.Task.GetAwaiter().GetResult();
                return;
            }

            if (copy is not null)
            {
                StartFrom(copy);
                WarnUnless(isHostUnstarted, $"The cluster at {source.Cluster} does not answer{DescribeFailure(doozer)}. Until it does, the "
                    + $"settings below {source.Directory} come from the last copy, {source.LastCopy}.");
                return;
            }
        }

        if (source.Optional)
        {
            WarnUnless(
                isHostUnstarted,
                $"The cluster at {source.Cluster} does not answer{DescribeFailure(doozer)}. "
                + $"There are no settings from {source.Directory} until it does.");
            return;
        }

        // The reason must be read first, because disposing the client would replace it.
        var reason = DescribeFailure(doozer);
        Dispose();
        var remedy = source.LastCopy is { } path
            ? $"There is no last copy in {path} to start from. Start the cluster"
            : "Start it, or set LastCopy to start from the last settings";
        throw new DoozerUnavailableException(
            $"The settings below {source.Directory} cannot be read: the cluster at {source.Cluster} did not answer within "
            + $"{timeout.TotalSeconds:0.#} s{reason}. {remedy}, or set Optional to start without them.");
    }

    /// <summary>
    /// Returns whether the client's host has not started, in which case startup and the settings would wait for each other. The
    /// method waits briefly, because another thread may be about to start the host.
    /// </summary>
    private static bool IsHostUnstarted(IDoozer doozer) =>
        doozer is DoozerClient { Connection: var connection }
        && !SpinWait.SpinUntil(() => !connection.IsUnstarted(), HostStartTimeout);

    private void Use(SettingTable settings)
    {
        Data = settings.Values;
        _settings = settings;
    }

    private void StartFrom(Dictionary<string, string?> copy)
    {
        try
        {
            Use(SettingTable.Of(_decoder.Decrypt(source.Directory, copy)));
            _hasSettings = true;
        }
        catch (ValueCodecException exception)
        {
            Dispose();
            throw new InvalidOperationException($"The last copy, {source.LastCopy}, cannot be used: {exception.Message}.");
        }
    }

    private void WarnUnless(bool isExpected, string message)
    {
        if (!isExpected)
        {
            source.Warn(message);
        }
    }

    /// <summary>Waits for the initial settings, and reports a wait that is longer than a healthy cluster needs.</summary>
    private void WaitForInitialLoad(IDoozer doozer, TimeSpan timeout)
    {
        // Both deadlines restart when the client makes progress in connecting, and exclude time in which this process is
        // paused, so that a busy machine is not mistaken for an outage.
        var progress = (doozer as DoozerClient)?.Connection.Progress ?? new();
        var deadline = new CallDeadline(TimeProvider.System, timeout < TimeSpan.Zero ? MaxWait : timeout, progress);
        var warningDeadline = new CallDeadline(TimeProvider.System, source.SlowStartThreshold, progress);
        var hasWarned = false;
        while (!_initialLoad.Task.IsCompleted && !deadline.IsExpired)
        {
            var untilWarning = warningDeadline.Remaining;
            if (untilWarning == TimeSpan.Zero && !hasWarned && source.SlowStartThreshold < timeout)
            {
                hasWarned = true;
                source.Warn($"Startup is waiting for the settings below {source.Directory}, for at most {timeout.TotalSeconds:0} "
                    + $"s. The cluster at {source.Cluster} has not answered yet{DescribeFailure(doozer)}.");
            }

            Task.WaitAny([_initialLoad.Task], untilWarning > TimeSpan.Zero && untilWarning < deadline.Remaining ? untilWarning : deadline.Remaining);
        }

        if (hasWarned && _initialLoad.Task.IsCompletedSuccessfully)
        {
            source.Warn("The settings were loaded.");
        }
    }

    /// <summary>Sets the application's logger, or clears it when the host stops.</summary>
    internal void SetLogger(ILogger? logger)
    {
        source.Logger = logger;
        if (logger is not null)
        {
            ReportIfDisposed();
        }
    }

    /// <summary>Warns once if a running host uses this provider after its disposal, and returns that problem.</summary>
    private string? ReportIfDisposed()
    {
        if (!_stop.IsCancellationRequested)
        {
            return null;
        }

        const string Problem = "the configuration was disposed, so changes no longer arrive. Do not dispose a temporary service "
            + "provider (BuildServiceProvider) that has resolved IConfiguration";
        WarnOnce($"The settings below {source.Directory} may be stale: {Problem}.");
        return Problem;
    }

    private static string DescribeFailure(IDoozer doozer) => doozer is DoozerClient client ? $": {client.UnavailableReason}" : "";

    public void Dispose()
    {
        _keyLog.Dispose();
        if (!_stop.IsCancellationRequested)
        {
            _stop.Cancel();
        }
    }

    private async Task FollowAsync(IDoozer doozer)
    {
        _ = _cache?.RetryFailedSavesAsync(RetryDelay, source.Time, _stop.Token);
        try
        {
            while (true)
            {
                try
                {
                    await ApplyChangesAsync(doozer).ConfigureAwait(false);
                }
                catch (Exception exception) when (!_stop.IsCancellationRequested)
                {
                    var isNew = _problem != exception.Message;
                    _problem = exception.Message;
                    _isReloading = false;

                    // Until the initial settings are loaded, an error fails the startup.
                    var failsStartup = _initialLoad.TrySetException(exception);
                    if (doozer is DoozerClient client && client.Connection.GetShutdownReason() is not null)
                    {
                        // The client's host has stopped, so no retry can succeed.
                        return;
                    }

                    if (isNew && !failsStartup)
                    {
                        source.Warn($"The settings below {source.Directory} may be stale; retrying: {exception.Message}");
                    }

                    await Task.Delay(RetryDelay, source.Time, _stop.Token).ConfigureAwait(false);
                }
            }
        }
        catch (OperationCanceledException) when (_stop.IsCancellationRequested)
        {
            // The application is shutting down.
        }
        finally
        {
            if (source.OwnsClient && doozer is IAsyncDisposable own)
            {
                await own.DisposeAsync().ConfigureAwait(false);
            }
        }
    }

    private async Task ApplyChangesAsync(IDoozer doozer)
    {
        var glob = DoozerPath.Combine(source.Directory, "**");
        var files = new SettingFiles(source.Directory, WarnOnce) { Decoder = _decoder };
        await foreach (var (state, isContinuous) in doozer.FollowWithContinuityAsync(glob, _stop.Token).ConfigureAwait(false))
        {
            using var watch = _stalls.Watch(
                "changes no longer arrive, because a change listener, the Report callback or the write of LastCopy does not "
                    + "return; move slow work out of the callbacks, or check the disk",
                StallMonitor.CallbackLimit);

            // The source's own client has no log.
            if (source.OwnsClient && doozer is DoozerClient { Connection.FallbackNotice: { } notice })
            {
                WarnOnce(notice);
            }

            _isReloading = true;
            var version = new SettingsVersion((doozer as DoozerClient)?.ClusterId, state.Revision);
            await ApplyAsync(files, state, version, isContinuous).ConfigureAwait(false);
        }
    }

    private async Task ApplyAsync(SettingFiles files, DoozerState state, SettingsVersion version, bool isContinuous)
    {
        var settings = files.Apply(state);

        // A deletion that the watch delivered is deliberate, whichever cluster the copy names.
        if (settings.Keys.IsEmpty && !isContinuous && _cache?.FindSettingsToKeep(version) is { } kept)
        {
            var problem = $"they come from the last copy, {source.LastCopy}, because the cluster at {source.Cluster} has none "
                + "and may have lost its data; restore or import them, or delete the copy and restart";
            if (_problem != problem)
            {
                source.Warn($"The settings below {source.Directory} may be stale: {problem}.");
            }

            Publish(SettingTable.Of(_decoder.Decrypt(source.Directory, kept)), problem);
            return;
        }

        if (settings.Keys.IsEmpty && !_initialLoad.Task.IsCompleted)
        {
            source.Warn($"There are no settings below {source.Directory} in the cluster at {source.Cluster}. If that is the "
                + "wrong directory, correct it; 'doozer find /' lists all files.");
        }

        Publish(settings, problem: null);
        await (_cache?.SaveAsync(files.CopyForDisk(state), version) ?? Task.CompletedTask).ConfigureAwait(false);
    }

    private void Publish(SettingTable settings, string? problem)
    {
        bool isInitialLoad;
        lock (_lock)
        {
            Use(settings);
            _hasSettings = true;
            _problem = problem;
            isInitialLoad = _initialLoad.TrySetResult();
        }

        // Load returns with these settings, so they are no change. A notification would also race with the listeners that
        // subscribe right after it, and ChangeToken.OnChange can throw in that race.
        if (!isInitialLoad)
        {
            NotifyListeners();
        }

        _isReloading = false;
    }

    private void WarnOnce(string message)
    {
        if (_reportedWarnings.TryAdd(message, true))
        {
            source.Warn(message);
        }
    }

    /// <summary>
    /// Notifies the change listeners. Rebinding options can throw for a mistyped setting, which must not prevent the next change,
    /// possibly its correction, from being delivered.
    /// </summary>
    private void NotifyListeners()
    {
        try
        {
            BackgroundWork.RunUnmarked(OnReload);
        }
        catch (Exception exception)
        {
            var cause = exception.GetBaseException().Message;
            if (_decoder.HasDecrypted)
            {
                cause = SettingDecoder.DescribeWithoutValues(exception, Data.Keys);
            }

            source.Warn($"The settings below {source.Directory} have changed, but a change listener failed: {cause}");
        }
    }
}
