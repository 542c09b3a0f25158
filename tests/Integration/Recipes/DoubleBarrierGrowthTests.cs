using System.Reflection;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Tests members that leave one after another.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class DoubleBarrierGrowthTests
{
    [Theory]
    [InlineData(10, false, false)]
    [InlineData(100, false, false)]
    [InlineData(10, true, false)]
    [InlineData(100, true, false)]
    [InlineData(10, false, true)]
    [InlineData(100, false, true)]
    public async Task Leave_AnyNumberOfMembers_CostsAFewRequestsForEach(int members, bool isReversed, bool isWrapped)
    {
        await using var store = await CountedStore.StartAsync();
        var barrier = new DoubleBarrier(isWrapped ? Wrapper.Of(store.Client) : store.Client, "/round", members);
        await using var lease = await store.Client.TakeLeaseAsync(TestCluster.LongLease);
        var places = await Task.WhenAll(Enumerable.Range(0, members).Select(_ => barrier.EnterAsync(lease)));
        var before = store.Requests;

        var leaving = new List<Task>();
        foreach (var place in isReversed ? places.OrderDescending() : places.Order())
        {
            Assert.DoesNotContain(leaving, task => task.IsCompleted);
            var from = store.Store.Current.Revision.Next;
            leaving.Add(barrier.LeaveAsync(place));
            await store.Client.WaitAsync(DoozerWrite.AppendedPath("/round/member", place), from).WaitAsync(TestTimes.Hang);
        }

        await Task.WhenAll(leaving).WaitAsync(TestTimes.Hang);
        Assert.InRange(store.Requests - before, members, 11 * members);
    }

    [Theory]
    [InlineData(0, 1, 2)]
    [InlineData(2, 0, 1)]
    [InlineData(1, 2, 0)]
    public async Task Leave_OthersCrashInAnyOrder_WaitsForTheLast(int first, int second, int last)
    {
        await using var store = await CountedStore.StartAsync();
        var barrier = new DoubleBarrier(store.Client, "/round", 4);
        await using var lease = await store.Client.TakeLeaseAsync(TestCluster.LongLease);
        var places = await Task.WhenAll(Enumerable.Range(0, 4).Select(_ => barrier.EnterAsync(lease)));
        Array.Sort(places);
        var leaving = barrier.LeaveAsync(places[^1]);

        foreach (var member in (int[])[first, second, last])
        {
            await store.Client.NopAsync();
            Assert.False(leaving.IsCompleted);
            await store.Client.DeleteAsync(DoozerWrite.AppendedPath("/round/member", places[member]), Revision.Clobber);
        }

        await leaving.WaitAsync(TestTimes.Hang);
    }

    /// <summary>An application's wrapper, which hides the client's internal interfaces.</summary>
    public class Wrapper : DispatchProxy
    {
        private IDoozer? _inner;

        public static IDoozer Of(IDoozer inner)
        {
            var wrapper = Create<IDoozer, Wrapper>();
            ((Wrapper)wrapper)._inner = inner;
            return wrapper;
        }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod!.Invoke(_inner, args);
    }
}
