using System.Collections.Concurrent;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Grains;
using Orleans.Streams;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Holds the code that a test runs in grains, and intercepts the transactions of the embedded store.</summary>
internal sealed class Scripts : IOutgoingGrainCallFilter
{
    private Func<Task>? _beforeCommit;
    private Func<Task>? _afterCommit;

    public Scripts() => Handler = ApplyAsync;

    public ConcurrentDictionary<Guid, Func<ICommitter, Task>> Pending { get; } = [];

    /// <summary>Gets or sets what a <see cref="OnceGrain"/> does with an event.</summary>
    public Func<ICommitter, int, StreamSequenceToken?, Task> Handler { get; set; }

    /// <summary>Gets the events that were recognized as repetitions.</summary>
    public ConcurrentQueue<int> Repeated { get; } = [];

    public ConcurrentQueue<DoozerTransaction> Sent { get; } = [];

    public Func<DoozerTransaction, Task> BeforeEachTransaction { get; set; } = static _ => Task.CompletedTask;

    public static Scripts Of(IServiceProvider services) => services.GetRequiredService<Scripts>();

    /// <summary>Runs a step before the next transaction with a state and further changes is sent.</summary>
    public void BeforeNextCommit(Func<Task> step) => _beforeCommit = step;

    /// <summary>Runs a step after the next such transaction is applied, and before its reply arrives.</summary>
    public void AfterNextCommit(Func<Task> step) => _afterCommit = step;

    public async Task ApplyAsync(ICommitter grain, int number, StreamSequenceToken? token)
    {
        if (!await grain.CommitOnceAsync(token, _ => grain.Box.Applied.Add(number)))
        {
            Repeated.Enqueue(number);
        }
    }

    public async Task Invoke(IOutgoingGrainCallContext context)
    {
        var transactions = Array.ConvertAll(FindWrites(context), write => write.Transaction);
        Array.ForEach(transactions, Sent.Enqueue);
        await Task.WhenAll(transactions.Select(BeforeEachTransaction));
        var isCommit = Array.Exists(transactions, IsCommit);
        if (isCommit && Interlocked.Exchange(ref _beforeCommit, null) is { } before)
        {
            await before();
        }

        await context.Invoke();
        if (isCommit && Interlocked.Exchange(ref _afterCommit, null) is { } after)
        {
            await after();
        }
    }

    private static bool IsCommit(DoozerTransaction transaction) => transaction.Then is [var first, .., var last]
        && DoozerPath.IsAtOrBelow(first.Path, OrleansFiles.Streams) && DoozerPath.IsAtOrBelow(last.Path, OrleansFiles.States);

    private static WriteRequest[] FindWrites(IOutgoingGrainCallContext context)
    {
        if (context.InterfaceMethod.DeclaringType != typeof(IStoreGrain) || context.Request.GetArgumentCount() == 0)
        {
            return [];
        }

        return context.Request.GetArgument(0) switch
        {
            WriteRequest one => [one],
            WriteRequest[] all => all,
            _ => [],
        };
    }
}
