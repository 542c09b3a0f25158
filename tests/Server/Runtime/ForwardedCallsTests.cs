using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Grains;
using Orleans.Doozer.Runtime.Paxos;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class ForwardedCallsTests
{
    private static readonly RequestId First = new(new Guid("11111111-2222-3333-4444-555555555555"), 1, 0);
    private static readonly RequestId Second = First with { Sequence = 2 };
    private readonly ForwardedCalls _calls = new();
    private readonly StateMachine _machine = new(new());
    private readonly TaskCompletionSource<ProposeReply> _leader = new();

    [Fact]
    public async Task Call_AllCommandsAreAppliedLocally_CompletesWithTheirResults()
    {
        var call = _calls.Track([First, Second], _leader.Task);

        Apply(Second, "/a");
        Assert.False(call.IsCompleted);
        Apply(First, "/a/below-a-file");

        Assert.Equal([DoozerErrorCode.NotDirectory, DoozerErrorCode.None], (await call).Results.Select(result => result.Error));
    }

    [Fact]
    public async Task Call_CommandHasNoRequestId_WaitsForTheLeader()
    {
        var call = _calls.Track([First, null], _leader.Task);
        var reply = new ProposeReply([]);

        Apply(First, "/a");
        _leader.SetResult(reply);

        Assert.Same(reply, await call);
    }

    [Fact]
    public async Task Call_LeaderFailsFirst_Fails()
    {
        var call = _calls.Track([First], _leader.Task);

        _leader.SetException(new TimeoutException());

        await Assert.ThrowsAsync<TimeoutException>(() => call);
    }

    private void Apply(RequestId id, string path)
    {
        var command = CommandCodec.Encode(new(id, WriteKind.Set, path, default, Revision.Clobber));
        _machine.Apply(_machine.Applied.Next, BatchCodec.Encode([command]));
        _calls.CompleteFrom(_machine);
    }
}
