using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Keeps an application's settings in sync with the files of a directory.</summary>
internal sealed class DoozerConfigurationProvider(DoozerConfigurationSource source, Func<IDoozer> connect)
    : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StartPatience = TimeSpan.FromMilliseconds(500);

    // This is the longest timeout that a blocking wait accepts.
    private static readonly TimeSpan Longest = TimeSpan.FromMilliseconds(int.MaxValue);
    private readonly CancellationTokenSource _stop = new();
    private readonly Lock _lock = new();
    private readonly TaskCompletionSource _first = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly SettingsCopy? _copy = source.LastCopy is { } path ? new(path, source.Say) : null;
    private readonly HashSet<string> _told = [];
    private bool _isFollowing;

    /// <inheritdoc/>
    /// <exception cref="DoozerUnavailableException">The cluster did not answer, and there is no last copy.</exception>
    public override void Load()
    {
        if (_isFollowing)
        {
            // The application is reloading its whole configuration. The watch already keeps this provider up to date.
            return;
        }

        if (DocumentBuild.IsDoneBy(source.Program))
        {
            return;
        }

        var doozer = connect();
        _isFollowing = true;
        _ = Task.Run(() => FollowAsync(doozer));

        // .NET loads configuration synchronously, so the calling thread has to block.
        var copy = _copy?.Read();
        var timeout = source.TimeoutWith(copy is not null);
        var isEarly = IsBeforeItsHost(doozer);
        if (isEarly && copy is null && !source.Optional)
        {
            Dispose();
            throw new InvalidOperationException(
                $"The settings below {source.Directory} cannot be read yet: they come through this application's own silo or "
                + "Orleans client, and its host is not started. "
                + "Add them after 'await app.StartAsync()', or set Optional or LastCopy to load them once the host has started.");
        }

        AwaitFirst(doozer, isEarly ? TimeSpan.Zero : timeout);

        lock (_lock)
        {
            // Completing the task makes later failures go to the report callback, because no caller waits for them.
            if (!_first.TrySetResult())
            {
                if (_first.Task.IsFaulted)
                {
                    Dispose();
                }

                _first.Task.GetAwaiter().GetResult();
                return;
            }

            if (copy is not null)
            {
                Data = copy;
                SayUnless(isEarly, $"The cluster at {source.Cluster} does not answer{ReasonOf(doozer)}. Until it does, the "
                    + $"settings below {source.Directory} come from the last copy, {source.LastCopy}.");
                return;
            }
        }

        if (source.Optional)
        {
            SayUnless(
                isEarly,
                $"The cluster at {source.Cluster} does not answer{ReasonOf(doozer)}. "
                + $"There are no settings from {source.Directory} until it does.");
            return;
        }

        // The reason must be read first, because disposing the client would replace it.
        var reason = ReasonOf(doozer);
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
    private static bool IsBeforeItsHost(IDoozer doozer) =>
        doozer is DoozerClient { Connection: var connection }
        && !SpinWait.SpinUntil(() => !connection.IsUnstarted(), StartPatience);

    private void SayUnless(bool isExpected, string message)
    {
        if (!isExpected)
        {
            source.Say(message);
        }
    }

    /// <summary>Waits for the initial settings, and reports a wait that is longer than a healthy cluster needs.</summary>
    private void AwaitFirst(IDoozer doozer, TimeSpan timeout)
    {
        // Both deadlines restart when the client makes progress in connecting, and exclude time in which this process is
        // paused, so that a busy machine is not mistaken for an outage.
        var connection = (doozer as DoozerClient)?.Connection ?? new();
        var end = new TimeLimit(TimeProvider.System, timeout < TimeSpan.Zero ? Longest : timeout, connection);
        var notice = new TimeLimit(TimeProvider.System, source.Notice, connection);
        var isTold = false;
        while (!_first.Task.IsCompleted && !end.IsOver)
        {
            var usual = notice.Left;
            if (usual == TimeSpan.Zero && !isTold && source.Notice < timeout)
            {
                isTold = true;
                source.Say($"Startup is waiting for the settings below {source.Directory}, for at most {timeout.TotalSeconds:0} "
                    + $"s. The cluster at {source.Cluster} has not answered yet{ReasonOf(doozer)}.");
            }

            Task.WaitAny([_first.Task], usual > TimeSpan.Zero && usual < end.Left ? usual : end.Left);
        }

        if (isTold && _first.Task.IsCompletedSuccessfully)
        {
            source.Say("The settings were loaded.");
        }
    }

    /// <summary>Sets the application's logger, or clears it when the host stops.</summary>
    internal void LogTo(ILogger? logger) => source.Logger = logger;

    private static string ReasonOf(IDoozer doozer) => doozer is DoozerClient client ? $": {client.Trouble}" : "";

    public void Dispose()
    {
        if (!_stop.IsCancellationRequested)
        {
            _stop.Cancel();
        }
    }

    private async Task FollowAsync(IDoozer doozer)
    {
        try
        {
            while (true)
            {
                try
                {
                    await TakeAllAsync(doozer).ConfigureAwait(false);
                }
                catch (Exception exception) when (!_stop.IsCancellationRequested)
                {
                    // Until the initial settings are loaded, an error fails the startup.
                    if (!_first.TrySetException(exception))
                    {
                        source.Say($"The settings below {source.Directory} may be stale; retrying: {exception.Message}");
                    }

                    await Task.Delay(Pause, _stop.Token).ConfigureAwait(false);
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

    private async Task TakeAllAsync(IDoozer doozer)
    {
        var glob = DoozerPath.Combine(source.Directory, "**");
        await foreach (var state in doozer.FollowAsync(glob, _stop.Token).ConfigureAwait(false))
        {
            var settings = SettingFiles.Read(source.Directory, state.Files.Values, TellOnce);
            if (settings.Count == 0 && !_first.Task.IsCompleted)
            {
                source.Say($"There are no settings below {source.Directory} in the cluster at {source.Cluster}. If that is the "
                    + "wrong directory, correct it; 'doozer find /' lists all files.");
            }

            lock (_lock)
            {
                Data = settings;
                _first.TrySetResult();
            }

            Tell();
            await (_copy?.SaveAsync(settings) ?? Task.CompletedTask).ConfigureAwait(false);
        }
    }

    private void TellOnce(string message)
    {
        if (_told.Add(message))
        {
            source.Say(message);
        }
    }

    /// <summary>
    /// Notifies the change listeners. Rebinding options can throw for a mistyped setting, which must not prevent the next change,
    /// possibly its correction, from being delivered.
    /// </summary>
    private void Tell()
    {
        try
        {
            OnReload();
        }
        catch (Exception exception)
        {
            source.Say($"The settings below {source.Directory} have changed, but a change listener failed: "
                + $"{exception.GetBaseException().Message}");
        }
    }
}
