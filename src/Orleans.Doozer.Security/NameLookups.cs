using System.Collections.Concurrent;
using System.Net;

namespace Orleans.Doozer.Security;

/// <summary>
/// Resolves host names outside the thread pool. On Unix, .NET's asynchronous lookup blocks a pool thread, and the name of a node
/// that is down is often slow to resolve.
/// </summary>
/// <param name="resolve">Performs one blocking lookup.</param>
internal sealed class NameLookups(Func<string, IPAddress[]> resolve)
{
    private readonly ConcurrentDictionary<string, Task<IPAddress[]>> _running = new(StringComparer.Ordinal);

    public static NameLookups Shared { get; } = new(Dns.GetHostAddresses);

    /// <summary>Resolves a name. Concurrent calls share one lookup, so retries cannot accumulate threads.</summary>
    public Task<IPAddress[]> ResolveAsync(string host)
    {
        var created = new Task<IPAddress[]>(
            () => Resolve(host), TaskCreationOptions.LongRunning | TaskCreationOptions.RunContinuationsAsynchronously);
        var lookup = _running.GetOrAdd(host, created);
        if (lookup == created)
        {
            Start(host, created);
        }

        return lookup;
    }

    private void Start(string host, Task lookup)
    {
        // Every caller may have canceled its wait by the time that the lookup fails.
        _ = lookup.ContinueWith(
            static failed => failed.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        try
        {
            lookup.Start(TaskScheduler.Default);
        }
        catch (TaskSchedulerException)
        {
            // No thread could be created. The task has failed, and the next call must not find it.
            _running.TryRemove(host, out _);
            throw;
        }
    }

    private IPAddress[] Resolve(string host)
    {
        try
        {
            return resolve(host);
        }
        finally
        {
            _running.TryRemove(host, out _);
        }
    }
}
