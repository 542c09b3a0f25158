using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore.Tests;

/// <summary>Tests the window of one peer, which holds two batches, behind a real proposer.</summary>
public sealed class FlowControlTests
{
    private const int BatchBytes = 10_000;
    private static readonly NodeId Self = NodeId.Parse("SELF");
    private static readonly NodeId Peer = NodeId.Parse("PEER");
    private static readonly NodeId Third = NodeId.Parse("THIRD");
    private readonly ConfigurationSchedule _schedule = new([new(new(1), new([Self, Peer, Third]))]);
    private readonly Proposer _proposer = new(Self, new(), alpha: 64);
    private readonly FlowControl _flow = new(Self, new() { WindowBytes = 4 * BatchBytes });
    private long _nowMs;

    public FlowControlTests()
    {
        _proposer.Begin(Ballot.Zero, Slot.Zero, 0, []);
        Promise(Self);
        _proposer.RequestPromises(_schedule, Slot.Zero, 0, []);
        Promise(Third);

        void Promise(NodeId from) =>
            _proposer.Receive(from, new(_proposer.Ballot, new(1), [], Slot.Zero, false), _schedule, 0, []);
    }

    private Heartbeat Beat => new(_proposer.Ballot, Slot.Zero, new(1), 0, 0);

    [Fact]
    public void Admit_WindowIsFull_DefersTheBatchUntilAReplyMakesRoom()
    {
        var first = Assert.Single(Propose());
        Assert.Single(Propose());
        Assert.Empty(Propose());

        _flow.OnReply(first, new Accepted(_proposer.Ballot, new(1)), _nowMs);

        Assert.Equal([3], SlotsOf(Send()));
    }

    [Fact]
    public void Admit_PeerIsSilent_SendsNoBatchHoweverMuchTimePasses()
    {
        Assert.Single(Send(Beat));
        _nowMs = 3_600_000;

        Assert.Empty(Propose());
        var beat = Assert.Single(Send(Beat));

        Reply(beat, applied: 0);
        Assert.Equal([1], SlotsOf(Send()));
    }

    [Fact]
    public void Admit_PeerNeverAnswersSmallRequests_SlowsThemToProbes()
    {
        var sent = 0;
        for (_nowMs = 0; _nowMs < 60_000; _nowMs++)
        {
            sent += Send(Beat).Count;
        }

        Assert.InRange(sent, 256 + 45, 256 + 55);
    }

    [Theory]
    [InlineData(nameof(Accept))]
    [InlineData(nameof(Fetch))]
    [InlineData(nameof(Prepare))]
    public void Admit_RetryOfAnUnacknowledgedRequest_ProbesAndRepeatsItOnlyAfterTheReply(string kind)
    {
        Message request = kind switch
        {
            nameof(Accept) => new Accept(new(new(1), _proposer.Ballot, new byte[10]), Slot.Zero),
            nameof(Fetch) => new Fetch(new(1)),
            _ => new Prepare(_proposer.Ballot, new(1)),
        };
        Assert.Single(Send(request));

        var probe = Assert.Single(Send(request));
        Assert.IsType<HighestAcceptedQuery>(probe.Message);
        Assert.Empty(Send(request));

        _flow.OnReply(probe, new HighestAccepted(0, Slot.Zero), _nowMs);
        Assert.Same(request, Assert.Single(Send(request)).Message);
    }

    [Fact]
    public void Admit_PeerDeclinedToVote_SkipsBatchesUntilItLacksLessThanAWindow()
    {
        Reply(Assert.Single(Propose()), applied: 0);
        for (var slot = 2; slot <= 10; slot++)
        {
            Assert.Empty(Propose());
        }

        Reply(Assert.Single(Send(Beat)), applied: 5);
        Assert.Empty(Propose());

        Reply(Assert.Single(Send(Beat)), applied: 10);
        Assert.Equal([12], SlotsOf(Propose()));
    }

    [Fact]
    public void Admit_SkippedBatchIsNotDecidedWithoutThePeer_SendsTheRetry()
    {
        Reply(Assert.Single(Propose()), applied: 0);
        Assert.Empty(Propose());
        var retries = new List<Outgoing>();

        _proposer.Tick(_nowMs = 150, retries);

        Assert.Equal([1, 2], SlotsOf(Admit(retries)));
    }

    [Theory]
    [InlineData(nameof(Accept), "reply")]
    [InlineData(nameof(Accept), "close")]
    [InlineData(nameof(Accept), "timeout")]
    [InlineData(nameof(Fetch), "reply")]
    [InlineData(nameof(Fetch), "close")]
    [InlineData(nameof(Prepare), "reply")]
    [InlineData(nameof(Prepare), "close")]
    [InlineData(nameof(Prepare), "timeout")]
    public void Admit_OnlyLaterRequestsAreAnswered_StopsRepeatingUntilTheEarlierOnesHaveLeft(string kind, string end)
    {
        Message request = kind switch
        {
            nameof(Accept) => new Accept(new(new(1), _proposer.Ballot, new byte[400_000]), Slot.Zero),
            nameof(Fetch) => new Fetch(new(1)),
            _ => new Prepare(_proposer.Ballot, new(1)),
        };
        var copies = new List<Outgoing>();
        for (var i = 0; i < 10; i++)
        {
            copies.AddRange(Send(request).Where(sent => sent.Message == request));
            Reply(Assert.Single(Send(Beat)), applied: 0);
        }

        Assert.Equal(3, copies.Count);
        switch (end)
        {
            case "reply":
                _flow.OnReply(copies[1], null, _nowMs);
                break;
            case "close":
                _flow.OnConnectionClosed();
                break;
            default:
                _nowMs += StallDetector.TimeoutMs;
                break;
        }

        Assert.Same(request, Assert.Single(Send(request)).Message);
    }

    [Fact]
    public void Admit_OvertakenFetchesHaveReachedTheirLimit_StillSendsAPrepare()
    {
        var fetch = new Fetch(new(1));
        for (var i = 0; i < 3; i++)
        {
            Send(fetch);
            Reply(Assert.Single(Send(Beat)), applied: 0);
        }

        Assert.IsType<HighestAcceptedQuery>(Assert.Single(Send(fetch)).Message);
        Assert.IsType<Prepare>(Assert.Single(Send(new Prepare(_proposer.Ballot, new(1)))).Message);
    }

    [Fact]
    public void Admit_PrepareOfAnEarlierBallotIsUnanswered_Probes()
    {
        Assert.Single(Send(new Prepare(new(1, Self), new(1))));

        Assert.IsType<HighestAcceptedQuery>(Assert.Single(Send(new Prepare(new(2, Self), new(1)))).Message);
    }

    [Fact]
    public void Forget_PeerWithAFullWindow_GetsBatchesAgain()
    {
        Propose();
        Propose();

        _flow.Forget(Peer);

        Assert.Equal([3], SlotsOf(Propose()));
    }

    private static IEnumerable<long> SlotsOf(List<Outgoing> sent) =>
        sent.Select(one => one.Message).OfType<Accept>().Select(accept => accept.Entry.Slot.Value);

    private void Reply(Outgoing request, long applied) =>
        _flow.OnReply(request, new HeartbeatReply(_proposer.Ballot, new(applied), new(applied), 0), _nowMs);

    private List<Outgoing> Propose()
    {
        var messages = new List<Outgoing>();
        _proposer.Propose(new byte[BatchBytes], _schedule, _nowMs, messages);
        return Admit(messages);
    }

    private List<Outgoing> Send(params Message[] requests) => Admit([.. requests.Select(request => new Outgoing(Peer, request))]);

    private List<Outgoing> Admit(List<Outgoing> messages)
    {
        _flow.Admit(messages, _proposer, voters: 3, _nowMs);
        return messages.FindAll(message => message.To == Peer);
    }
}
