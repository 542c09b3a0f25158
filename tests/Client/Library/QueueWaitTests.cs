using System.Reflection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests a semaphore's waiter at the limits of a node.</summary>
public sealed class QueueWaitTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly LimitedStore _store = (LimitedStore)DispatchProxy.Create<ILockStore, LimitedStore>();

    [Fact]
    public async Task Waiter_OwnWatchesAreRejected_UsesTheSharedWatch()
    {
        _store.AcceptsSharedWatch = true;

        Assert.Equal(QueueTurn.Granted, await WaitAsync(places: 5, predecessors: 5, mayWait: true));
    }

    [Fact]
    public async Task Waiter_AllWatchesAreRejected_Polls()
    {
        var turn = WaitAsync(places: 5, predecessors: 5, mayWait: true);
        while (!turn.IsCompleted)
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            await Task.Yield();
        }

        Assert.Equal(QueueTurn.Granted, await turn);
    }

    [Theory]
    [InlineData(4096, 4096, true)]
    [InlineData(4097, 4096, false)]
    [InlineData(4097, 4097, true)]
    [InlineData(9000, 8999, false)]
    [InlineData(9000, 9500, true)]
    public async Task Waiter_PredecessorsFillAList_IsBlockedIfTheyFillThePlaces(int places, int predecessors, bool isBlocked) =>
        Assert.Equal(isBlocked ? QueueTurn.Blocked : QueueTurn.Unverified, await WaitAsync(places, predecessors, mayWait: false));

    private Task<QueueTurn> WaitAsync(int places, int predecessors, bool mayWait)
    {
        var entry = new QueueEntry(LockTarget.Semaphore("s", places), null!, []);
        _store.Names.AddRange(Enumerable.Range(1, predecessors).Select(index => Path.GetFileName(entry.PathAt(new(index)))));
        var position = new QueuePosition(new(predecessors + 1), 0, false, ["/s"], predecessors + 1);
        return new QueueWait((ILockStore)_store, entry, position, _time).RunAsync(mayWait, default).WaitAsync(TestTimes.Hang);
    }

    /// <summary>Truncates lists and rejects watches. The first holder leaves when the shared watch is requested.</summary>
    public class LimitedStore : DispatchProxy
    {
        internal List<string> Names { get; } = [];

        internal bool AcceptsSharedWatch { get; set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Name switch
        {
            nameof(ILockStore.ListBeforeAsync) => Task.FromResult(ListBefore((string)args![1]!, (int)args[2]!)),
            nameof(IDoozer.WatchAsync) => Watch((string)args![0]!).ToAsyncEnumerable(),
            _ => throw new NotSupportedException(targetMethod.Name),
        };

        private ListReply ListBefore(string before, int limit)
        {
            var names = Names.Where(name => string.CompareOrdinal(name, before) < 0).Reverse().Take(Math.Min(limit, 4096));
            return new(default, [.. names], false) { BeforeExists = true };
        }

        private DoozerEvent[] Watch(string glob)
        {
            if (glob == "/s/*")
            {
                var removal = new DoozerEvent(DoozerEventKind.Delete, $"/s/{Names[0]}", default, new(100), null);
                Names.RemoveAt(0);
                if (AcceptsSharedWatch)
                {
                    return [removal];
                }
            }

            throw new DoozerException(DoozerErrorCode.LimitExceeded, "too many watches");
        }
    }
}
