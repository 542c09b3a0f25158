using System.Reflection;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>Tests reads of a revision that the receiving node does not have.</summary>
public sealed class ReadRequestsTests
{
    private readonly FakeTimeProvider _time = new();

    [Theory]
    [InlineData(ReadConsistency.At, 0, DoozerErrorCode.None)]
    [InlineData(ReadConsistency.AtLeast, 0, DoozerErrorCode.None)]
    [InlineData(ReadConsistency.At, 1, DoozerErrorCode.TooLate)]
    [InlineData(ReadConsistency.AtLeast, 1, DoozerErrorCode.TooLate)]
    public async Task Get_NodeDoesNotHaveTheRevision_TheWholeStoreDecides(ReadConsistency consistency, int beyond, DoozerErrorCode expected)
    {
        var node = DispatchProxy.Create<IStoreNode, NodeBehind>();
        var newest = NodeBehind.Newest.Revision;

        var reading = new ReadRequests(node, _time).GetAsync(new("/x", new(consistency, new(newest.Value + beyond))), CancellationToken.None);
        Assert.False(reading.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(expected, (await reading.WaitAsync(TestTimes.Hang)).Status.Error);
    }
}

/// <summary>A node that has the latest state only after it has queried its peers.</summary>
public class NodeBehind : DispatchProxy
{
    private bool _isUpToDate;

    public static StoreView Newest { get; } = StateMachine.CreateGenesis(
        ControlFiles.Genesis("local", NodeId.Parse("ABCDEFGHIJKLMNOP"), "127.0.0.1:8046", "host", "0.1"), new()).Current;

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var read = (DoozerRead)args![^2]!;
        _isUpToDate |= read.Consistency == ReadConsistency.Linearizable;
        return _isUpToDate ? Task.FromResult(Newest) : new TaskCompletionSource<StoreView>().Task.WaitAsync((CancellationToken)args[^1]!);
    }
}
