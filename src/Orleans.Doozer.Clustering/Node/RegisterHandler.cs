using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>Answers the requests that reach a register node's listener.</summary>
internal sealed class RegisterHandler(
    RegisterNodeOptions options, KnownPeers peers, DurableAcceptor acceptor, ReplicatedValue value, Heartbeats heartbeats,
    RequestValidator validator, ClusterFinder finder, IdentityMonitor monitor, AcceptorSet acceptorSet)
{
    /// <summary>Gets or sets the <c>ClusterId</c> that the silo requires of Orleans clients, or null before it exists.</summary>
    public string? OrleansClusterId { get; set; }

    private string ClusterId => acceptor.Votes.ClusterId;

    public async Task<RegisterReply> HandleAsync(
        string clusterId, NodeId to, RegisterRequest request, CancellationToken cancellationToken)
    {
        if (ClusterId.Length > 0 && clusterId.Length > 0 && clusterId != ClusterId)
        {
            // Every request from a predecessor cluster gets a welcome, which informs the sender of the recovery.
            if (ClusterIncarnation.Succeeds(ClusterId, clusterId))
            {
                return CreateWelcome();
            }

            if (!to.IsNone && !options.HasDynamicPorts)
            {
                monitor.OnClaimed(clusterId, isExplicit: request is HelloRequest);
            }
        }

        // Addresses get reused. If this node answered a request meant for another node, its vote would be counted twice.
        if (!to.IsNone && to != options.Self)
        {
            if (ClusterId.Length == 0 && clusterId.Length > 0 && !options.HasDynamicPorts)
            {
                finder.OnClaimed(clusterId);
            }

            return new RejectedReply($"node {options.Self} is here now, not {to}");
        }

        if (validator.Validate(clusterId, request) is { } reason)
        {
            return new RejectedReply(reason);
        }

        switch (request)
        {
            // Otherwise another leaving acceptor could choose this node as its replacement.
            case HelloRequest when acceptorSet.IsLeaving:
                return new RejectedReply($"node {options.Self} is stopping");
            case HelloRequest hello:
                return Answer(hello, hello.Classify(ClusterId, clusterId, isAddressed: to == options.Self));

            // A client may omit the cluster id, and then reads from the cluster that answers at the address it was given.
            case HeartbeatRequest or ReadRequest when ClusterId.Length == 0 || (clusterId.Length > 0 && clusterId != ClusterId):
                var own = ClusterId.Length == 0 ? "none yet" : ClusterId;
                return new RejectedReply($"node {options.Self} belongs to cluster {own}, not to cluster {clusterId}");
            case HeartbeatRequest heartbeat:
                // A caller without a cluster id may read heartbeats but not record them.
                return heartbeats.Record(clusterId.Length > 0 ? heartbeat.Alive : []);

            case VotingRequest when monitor.Host.DescribeVoting is { } describe:
                return await describe(cancellationToken);
            case VotingRequest:
                return new RejectedReply($"node {options.Self} does not report its stores");
            case ReadRequest when !monitor.ReportsQuorum:
                return new RejectedReply($"node {options.Self} is starting");
            case ReadRequest:
                return new ReadReply((await value.ReadAsync(cancellationToken)).State);
            default:
                var reply = await acceptor.VoteAsync(clusterId, request, cancellationToken);
                peers.Learn(acceptor.Votes);
                return reply;
        }
    }

    private WelcomeReply Answer(HelloRequest hello, HelloMeaning meaning)
    {
        switch (meaning)
        {
            case HelloMeaning.OrleansClient:
                return CreateWelcome() with { ClusterName = OrleansClusterId ?? options.ClusterName };
            case HelloMeaning.AddressReport:
                peers.RecordAddress(hello.Node, hello.Address);
                break;
            case HelloMeaning.Invitation:
                finder.OnMemberSeen(hello.Address);
                break;
            case HelloMeaning.PromiseRequest:
                finder.OnPromiseRequested(new(hello.Node, hello.Address));
                break;
            case HelloMeaning.Probe:
                monitor.OnProbed(hello.Node);
                break;
        }

        return CreateWelcome();
    }

    private WelcomeReply CreateWelcome()
    {
        var acceptors = ClusterId.Length == 0 && finder.Promise.Candidate is { } candidate ? [candidate] : peers.Acceptors;
        return new WelcomeReply(ClusterId, options.ClusterName, options.Self, peers.Version, acceptors, finder.Instance);
    }
}
