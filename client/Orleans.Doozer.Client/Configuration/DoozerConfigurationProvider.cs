using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Keeps an application's settings equal to the files of a directory.</summary>
internal sealed class DoozerConfigurationProvider(DoozerConfigurationSource source, Func<IDoozer> connect) : ConfigurationProvider, IDisposable
{
    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StartPatience = TimeSpan.FromMilliseconds(500);

    // No wait of a thread can be longer.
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
            // Somebody reloads the whole configuration: this part is always up to date.
            return;
        }

        if (DocumentBuild.IsDoneBy(source.Program))
        {
            return;
        }

        var doozer = connect();
        _isFollowing = true;
        _ = Task.Run(() => FollowAsync(doozer));

        // .NET loads configuration synchronously, by a thread that has nothing else to do.
        var copy = _copy?.Read();
        var timeout = source.TimeoutWith(copy is not null);
        var isEarly = IsBeforeItsHost(doozer);
        if (isEarly && copy is null && !source.Optional)
        {
            Dispose();
            throw new InvalidOperationException(
                $"The settings below {source.Directory} cannot be read yet: they come through this application's own silo or Orleans client, and its host is not started. "
                + "Add them after 'await app.StartAsync()', or set Optional or LastCopy to load them once the host has started.");
        }

        AwaitFirst(doozer, isEarly ? TimeSpan.Zero : timeout);

        lock (_lock)
        {
            // Whatever goes wrong from now on is reported, as nobody waits for it.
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
            SayUnless(isEarly, $"The cluster at {source.Cluster} does not answer{ReasonOf(doozer)}. There are no settings from {source.Directory} until it does.");
            return;
        }

        // Before the client is disposed of: then that would be the reason.
        var reason = ReasonOf(doozer);
        Dispose();
        throw new DoozerUnavailableException(
            $"The settings below {source.Directory} cannot be read: the cluster at {source.Cluster} did not answer within {timeout.TotalSeconds:0.#} s{reason}. "
            + (source.LastCopy is { } path ? $"There is no last copy in {path} to start from. Start the cluster" : "Start it, or set LastCopy to start from the last settings")
            + ", or set Optional to start without them.");
    }

    /// <summary>The start would wait for the settings, and they for the start. Another thread may be about to begin it.</summary>
    private static bool IsBeforeItsHost(IDoozer doozer) =>
        doozer is DoozerClient { Connection: var connection } && !SpinWait.SpinUntil(() => !connection.IsUnstarted(), StartPatience);

    private void SayUnless(bool isExpected, string message)
    {
        if (!isExpected)
        {
            source.Say(message);
        }
    }

    /// <summary>Waits for the first settings, and says so when that takes longer than it does where all is well.</summary>
    private void AwaitFirst(IDoozer doozer, TimeSpan timeout)
    {
        // Both begin anew when the client comes nearer to the cluster, and do not pass while this process stands still: a busy machine is no outage.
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

    /// <summary>The log of the application; null when it ends.</summary>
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
                    // Before the first settings it is the start that fails.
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
            // The application ends.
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
        await foreach (var state in doozer.FollowAsync(DoozerPath.Combine(source.Directory, "**"), _stop.Token).ConfigureAwait(false))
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

    /// <summary>Options that are bound anew may throw at a setting that somebody mistyped. The next change, perhaps its correction, is told all the
    /// same.</summary>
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
