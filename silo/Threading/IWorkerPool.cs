namespace Doozer.Silo.Threading;

/// <summary>The operations on a thread pool that <see cref="ThreadPoolSizer"/> needs.</summary>
internal interface IWorkerPool
{
    /// <summary>Gets the number of threads that are running work.</summary>
    int BusyThreads { get; }

    /// <summary>Queues an empty work item, and blocks until it runs or the timeout expires.</summary>
    /// <returns>Whether it ran in time.</returns>
    bool RunsWorkWithin(TimeSpan timeout);

    /// <summary>Allows at most this many threads to run work.</summary>
    void Limit(int threads);

    /// <summary>Removes the limit, and lets this many threads run work without delay.</summary>
    void Expand(int threads);
}
