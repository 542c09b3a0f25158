using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests the choice of channels and probes. Six channels lead to the nodes A, B, C, A, B and C.</summary>
public sealed class ChannelTableTests
{
    private static readonly string[] Nodes = ["A", "B", "C"];
    private readonly VirtualTime _time = new();
    private readonly ChannelTable _table;
    private string?[] _isolated = [];
    private Func<ChannelState, RouteReply?> _answer = channel => Serving(channel.Node ?? Nodes[channel.Key % Nodes.Length]);

    public ChannelTableTests()
    {
        _table = new(6, seed: 1, Now, _time);
        Probe(seconds: 3);
    }

    private long Now => _time.GetTimestamp();

    private string PreferredNodes => string.Concat(_table.Preferred.Select(channel => channel.Node).Distinct().Order());

    [Fact]
    public void Probes_AllNodesHaveAChannel_AreOneInEachPeriod() => Assert.Equal(30, Probe(seconds: 60).Count);

    [Fact]
    public void Failure_NodeStillServesProbes_ExcludesAllItsChannelsForOnePeriod()
    {
        _table.RecordFailure(_table.Preferred[0], Now, Now);
        Probe(seconds: 1);
        Assert.Equal("BC", PreferredNodes);

        Probe(seconds: 2);
        Assert.Equal("ABC", PreferredNodes);
    }

    [Fact]
    public void Failure_TwoNodesAnswerWithoutAMajority_ExcludesBothUntilTheyServe()
    {
        _isolated = ["A", "B"];
        _table.RecordFailure(_table.Preferred[0], Now, Now);
        Probe(seconds: 30);
        Assert.Equal("C", PreferredNodes);
        Assert.True(_table.IsInMinority(_table.HealthOf("B")));

        _isolated = [];
        Probe(seconds: 5);
        Assert.Equal("ABC", PreferredNodes);
    }

    [Fact]
    public void Reply_NeededNoMajority_EndsNoExclusion()
    {
        var channel = _table.Preferred[0];
        _table.RecordFailure(channel, Now, Now);

        _table.RecordReply(channel, Now, isServed: false, Now);
        Assert.Equal(HealthState.Failed, channel.Health.State);

        _table.RecordReply(channel, Now, isServed: true, Now);
        Assert.Equal(HealthState.Serving, channel.Health.State);
    }

    [Fact]
    public void Failures_OfEveryNode_RotateThroughAllOfThem()
    {
        var tried = "";
        for (var attempt = 0; attempt < 6; attempt++)
        {
            _time.Advance(TimeSpan.FromMilliseconds(1));
            tried += _table.Preferred[0].Node;
            _table.RecordFailure(_table.Preferred[0], Now, Now);
        }

        Assert.Equal("ABCABC", tried);
    }

    [Fact]
    public void LocalRead_NoNodeServes_CanLeaveAnUnresponsiveNode()
    {
        var silent = _table.Preferred[0];
        var sentAt = Now;
        _isolated = Nodes;
        _answer = channel => channel.Node == "C" ? Serving("C") : null;
        _table.RecordFailure(silent, sentAt, Now);

        Probe(seconds: 1);

        Assert.Equal("C", PreferredNodes);
        Assert.True(_table.IsOvertaken(silent, sentAt, isLocal: true));
        Assert.False(_table.IsOvertaken(silent, sentAt, isLocal: false));
    }

    [Fact]
    public void Failure_GatewayOfSeveralNodesHangs_PrefersTheChannelsThatAnswer()
    {
        var silent = _table.Preferred[0];
        var sentAt = Now;
        _answer = channel => channel.Key == 3 ? Serving("A") : null;
        _table.RecordFailure(silent, sentAt, Now);
        Assert.False(_table.IsOvertaken(silent, sentAt, isLocal: false));

        Probe(seconds: 1);

        Assert.Equal(3, Assert.Single(_table.Preferred).Key);
        Assert.True(_table.IsOvertaken(silent, sentAt, isLocal: false));
    }

    [Fact]
    public void Search_ListedNodesAreDown_WaitsUntilTheyReturn()
    {
        var healthy = _answer;
        _answer = channel => channel.Kind == ChannelKind.Relay ? null : Serving("C");
        Assert.DoesNotContain(ChannelKind.Spare, Probe(seconds: 600));
        Assert.Equal("C", PreferredNodes);

        _answer = healthy;
        Probe(seconds: 3);

        Assert.Equal("ABC", PreferredNodes);
    }

    [Fact]
    public void StorageSilo_ServesEveryKeyItself_UsesRelaysOnlyWhileItsReplicaCannotServe()
    {
        var local = Serving("A");
        _answer = channel => channel.Kind == ChannelKind.Relay ? Serving(channel.Node!) : local;
        Assert.InRange(Probe(seconds: 600).Count(kind => kind == ChannelKind.Spare), 1, 50);
        Assert.Equal("A", PreferredNodes);

        local = local with { Status = new(DoozerErrorCode.Unavailable, "copying", default, 0) };
        _table.RecordFailure(_table.Preferred[0], Now, Now);
        Probe(seconds: 10);
        Assert.Equal("BC", PreferredNodes);

        local = Serving("A");
        Probe(seconds: 5);
        Assert.Equal("A", PreferredNodes);
    }

    private static RouteReply Serving(string node) => new(node, Nodes, default);

    /// <summary>Answers all probes for some time, and returns their kinds.</summary>
    private List<ChannelKind> Probe(int seconds)
    {
        List<ChannelKind> probes = [];
        for (var step = 0; step < 4 * seconds; step++)
        {
            _time.Advance(TimeSpan.FromSeconds(0.25));
            foreach (var channel in _table.TakeProbes(spareKeys: 64, Now))
            {
                probes.Add(channel.Kind);
                if (_table.RecordRoute(channel, _answer(channel)))
                {
                    _table.RecordRead(channel, isServed: !_isolated.Contains(channel.Node), Now, Now);
                }
            }
        }

        return probes;
    }
}
