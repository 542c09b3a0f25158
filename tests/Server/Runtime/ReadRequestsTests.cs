using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Tests.Support;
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
        var node = new SingleNodeStore();
        var newest = node.Current.Revision.Next;

        // The node has the latest revision only after it has queried its peers.
        node.OnRead = (read, _) =>
            read.Consistency == ReadConsistency.Linearizable ? Task.FromResult(node.Nop()) : Task.CompletedTask;

        var reading = new ReadRequests(node, _time).GetAsync(new("/x", new(consistency, new(newest.Value + beyond))), CancellationToken.None);
        Assert.False(reading.IsCompleted);
        _time.Advance(TimeSpan.FromSeconds(5));

        Assert.Equal(expected, (await reading.WaitAsync(TestTimes.Hang)).Status.Error);
    }
}
