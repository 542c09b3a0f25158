using System.Collections.Concurrent;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering;

/// <summary>Finds the cluster to join, and its acceptors after they moved.</summary>
internal sealed class ClusterFinder(
    RegisterNodeOptions options, KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, TimeProvider time,
    ILogger logger)
{
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(10);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan InitialLogInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan MaxLogInterval = TimeSpan.FromSeconds(30);

    // Nodes that start together wait for each other briefly, which needs no warning.
    private static readonly TimeSpan WarningDelay = TimeSpan.FromSeconds(10);
    private const int MaxMembers = 64;

    // The addresses of cluster members that probed this node. A member that has moved may be on no node list.
    private readonly ConcurrentDictionary<string, bool> _members = new(StringComparer.Ordinal);
    private volatile string? _claimant;

    /// <summary>Gets a random id of this process, which distinguishes it from one that runs on a copy of its data.</summary>
    public long Instance { get; } = Random.Shared.NextInt64();

    /// <summary>Gets the candidate that this node supports, which is itself if it is first on its list.</summary>
    public BootstrapPromise Promise { get; } = new();

    /// <summary>Gets what the node waits for before it has a cluster, or null before the first search.</summary>
    public string? WaitReason { get; private set; }

    private string ClusterId => acceptor.Votes.ClusterId;

    /// <summary>Records a probe from a cluster member. Its cluster can be joined, so no second one may be bootstrapped.</summary>
    public void OnMemberSeen(string address)
    {
        if (!options.HasDynamicPorts && _members.Count < MaxMembers)
        {
            _members.TryAdd(address, true);
        }
    }

    /// <summary>Records that a cluster expects a member at this address; see <see cref="IdentityRules.MayPromise"/>.</summary>
    public void OnClaimed(string clusterId) => _claimant = clusterId;

    /// <summary>Handles a candidate's request for this node's promise.</summary>
    public void OnPromiseRequested(RegisterPeer candidate)
    {
        if (IdentityRules.MayPromise(_claimant))
        {
            Promise.TryGive(candidate);
        }
    }

    /// <summary>
    /// Waits without a timeout to join a cluster. The id is taken once from a responding member and never changes.
    /// </summary>
    /// <returns>True if the node joined; false if there is no cluster and this node must bootstrap it.</returns>
    /// <exception cref="RegisterConfigurationException">The cluster is not the one that this node is configured to
    /// join.</exception>
    public async Task<bool> AttachAsync(string? expectedId, ClusterCreation creation, CancellationToken cancellationToken)
    {
        var startedAt = time.GetTimestamp();
        var nextLogAt = TimeSpan.Zero;
        var isCandidate = false;
        var retryDelay = InitialRetryDelay;
        BootstrapStep? lastStep = null;
        var answers = new Dictionary<string, WelcomeReply>();
        while (true)
        {
            var problems = new PeerErrors();
            Promise.BeginRound();
            string[] candidates = Promise.Candidate is { } other && other.Node != peers.Self.Node ? [other.Address] : [];
            var addresses = (await FindAddressesAsync(problems, cancellationToken))
                .Concat(_members.Keys).Concat(candidates).Distinct(StringComparer.Ordinal).ToList();
            var requestsPromises = isCandidate && addresses.TrueForAll(answers.ContainsKey);
            answers = await SendHelloToAllAsync(addresses, requestsPromises ? answers : [], problems, cancellationToken);
            Promise.ReleaseIfWithdrawn(answers);
            var facts = RegisterFacts.Bootstrap(peers.Self.Node, answers);
            var (step, about) = IdentityRules.Bootstrap(addresses, facts);
            if (step == BootstrapStep.Join)
            {
                var chosen = await ChooseAsync(about, answers, cancellationToken);
                RequireConfiguredCluster(expectedId, chosen, answers[chosen]);
                await JoinAsync(chosen, answers[chosen], cancellationToken);
                return true;
            }

            (isCandidate, var bootstraps) = creation == ClusterCreation.JoinOnly
                ? default : IdentityRules.Announce(step, facts, isCandidate, requestsPromises);
            isCandidate = isCandidate && IdentityRules.MayPromise(_claimant) && Promise.TryGive(peers.Self);
            if (isCandidate && bootstraps)
            {
                return false;
            }

            if (isCandidate && step == BootstrapStep.Bootstrap)
            {
                continue;
            }

            if (!isCandidate)
            {
                Promise.Withdraw(peers.Self.Node);
            }

            // A node may wait for days, so the reason is logged immediately and then at growing intervals.
            var reason = Explain(step, string.Join(", ", about.Select(options.NameOf)), answers.Count > 0);
            var errors = $"{problems}";
            WaitReason = $"{reason}. {errors}".Trim();
            var waited = time.GetElapsedTime(startedAt);
            if (waited >= nextLogAt)
            {
                nextLogAt = waited + TimeSpan.FromTicks(Math.Min((waited + InitialLogInterval).Ticks, MaxLogInterval.Ticks));
                logger.WaitingToAttach(waited < WarningDelay ? LogLevel.Information : LogLevel.Warning, reason, errors);
            }

            // A new step shows that the other nodes are making progress, so the next one is probably near.
            retryDelay = step != lastStep ? InitialRetryDelay : retryDelay * 2 < MaxRetryDelay ? retryDelay * 2 : MaxRetryDelay;
            lastStep = step;
            await Task.Delay(retryDelay, time, cancellationToken);
        }
    }

    /// <summary>Asks all known addresses for the current acceptors. Answers from other clusters are ignored.</summary>
    public async Task FindAcceptorsAsync(PeerErrors problems, CancellationToken cancellationToken) =>
        await AskForAcceptorsAsync(await FindAddressesAsync(problems, cancellationToken), problems, cancellationToken);

    public async Task AskForAcceptorsAsync(IEnumerable<string> members, PeerErrors problems, CancellationToken cancellationToken)
    {
        var addresses = members
            .Concat(peers.Acceptors.Select(peer => peer.Address))
            .Where(address => address != peers.Self.Address).Distinct(StringComparer.Ordinal);
        await Task.WhenAll(addresses.Select(async address =>
        {
            if (await ProbeMemberAsync(address, ClusterId, problems, cancellationToken) is { } welcome
                && welcome.ClusterId == ClusterId)
            {
                peers.Learn(welcome.KnownVersion, welcome.KnownAcceptors);
            }
        }));
    }

    /// <summary>Probes the node list, the acceptors and the senders of hellos. Returns the members, by address.</summary>
    public async Task<IReadOnlyDictionary<string, NodeId>> ProbeMembersAsync(CancellationToken cancellationToken)
    {
        var addresses = (await FindAddressesAsync(new PeerErrors(), cancellationToken))
            .Concat(peers.Acceptors.Select(peer => peer.Address)).Concat(peers.ReportedAddresses)
            .Where(address => address != peers.Self.Address).Distinct(StringComparer.Ordinal).ToList();
        var answers = await Task.WhenAll(
            addresses.Select(address => ProbeMemberAsync(address, ClusterId, new PeerErrors(), cancellationToken)));
        return addresses.Zip(answers)
            .Where(pair => pair.Second is { } welcome && welcome.ClusterId == ClusterId && welcome.Node != peers.Self.Node)
            .ToDictionary(pair => pair.First, pair => pair.Second!.Node, StringComparer.Ordinal);
    }

    /// <summary>Probes an address without naming this cluster. Returns null unless a member of some cluster answers.</summary>
    public Task<WelcomeReply?> ProbeAsync(string address, CancellationToken cancellationToken) =>
        ProbeMemberAsync(address, "", new PeerErrors(), cancellationToken);

    /// <summary>Notifies a node of another cluster that this cluster expects a member at its address.</summary>
    public Task ClaimAsync(PeerFacts peer, CancellationToken cancellationToken) =>
        SendHelloAsync(peer.Address, ClusterId, new PeerErrors(), cancellationToken, peer.Node);

    /// <summary>Waits until a node answers at its address as a member of this cluster.</summary>
    /// <exception cref="RegisterUnavailableException">Another node answers, or none does within the operation
    /// timeout.</exception>
    public async Task RequireAnswerAsync(RegisterPeer peer, CancellationToken cancellationToken)
    {
        for (var startedAt = time.GetTimestamp(); peer != peers.Self;)
        {
            var problems = new PeerErrors();
            if (await ProbeMemberAsync(peer.Address, ClusterId, problems, cancellationToken) is { } welcome)
            {
                if (welcome.ClusterId == ClusterId && welcome.Node == peer.Node)
                {
                    return;
                }

                throw new RegisterUnavailableException(
                    $"Node {peer.Node} cannot become an acceptor: {peer.Address} belongs to node {welcome.Node} "
                    + $"of cluster {welcome.ClusterId}.");
            }

            // A listener that has just started may be slow to answer, so the probe is retried until the timeout.
            if (time.GetElapsedTime(startedAt) >= options.OperationTimeout)
            {
                throw new RegisterUnavailableException($"Node {peer.Node} cannot become an acceptor: {problems}.");
            }

            await Task.Delay(MaxRetryDelay, time, cancellationToken);
        }
    }

    private async Task<string> ChooseAsync(
        IReadOnlyList<string> members, Dictionary<string, WelcomeReply> answers, CancellationToken cancellationToken) =>
        members.All(address => answers[address].ClusterId == answers[members[0]].ClusterId) ? members[0]
        : IdentityRules.ChooseCluster(await Task.WhenAll(
            members.Select(address =>
                IdentityMonitor.InspectAsync(client, address, answers[address], cancellationToken)))).Address;

    private string Explain(BootstrapStep step, string about, bool isAnswered) => step switch
    {
        _ when _claimant is { } caller =>
            $"cluster {caller} is still running and expects a member at this address, whose disk was replaced. "
            + $"To join it, add one of its nodes to {options.ListSetting}. "
            + "To abandon it, stop it permanently and restart this node",
        BootstrapStep.AwaitAnswers => $"no cluster is known yet, and bootstrapping one requires an answer from {about}",
        BootstrapStep.AwaitCandidate => $"there is no cluster yet; {about} will bootstrap it",
        BootstrapStep.Bootstrap => "there is no cluster yet, and another node is about to bootstrap it",
        _ when about.Length == 0 => "no address of the cluster is known",
        _ when isAnswered =>
            $"no cluster could be joined at {about}, and this node does not bootstrap one because its own address, "
            + $"{options.NameOf(peers.Self.Address)}, is not on its node list ({options.ListSetting})",
        _ => $"no cluster could be joined at {about}",
    };

    private async Task<Dictionary<string, WelcomeReply>> SendHelloToAllAsync(
        IReadOnlyList<string> addresses, Dictionary<string, WelcomeReply> known, PeerErrors problems,
        CancellationToken cancellationToken)
    {
        // This node may not reach itself at the address by which the others know it.
        var own = new WelcomeReply(
            "", options.ClusterName, peers.Self.Node, 0, Promise.Candidate is { } candidate ? [candidate] : [], Instance);
        var answers = await Task.WhenAll(addresses.Select(async address => address == peers.Self.Address
            ? own
            : await SendHelloAsync(address, "", problems, cancellationToken, known.GetValueOrDefault(address)?.Node ?? default)));
        return addresses.Zip(answers).Where(pair => pair.Second is not null)
            .ToDictionary(pair => pair.First, pair => pair.Second!, StringComparer.Ordinal);
    }

    private async Task JoinAsync(string address, WelcomeReply welcome, CancellationToken cancellationToken)
    {
        await acceptor.ChangeAsync(
            votes => votes with
            {
                ClusterId = welcome.ClusterId,
                ClusterName = welcome.ClusterName,
                KnownVersion = welcome.KnownVersion,
                KnownAcceptors = welcome.KnownAcceptors,
            },
            cancellationToken);
        logger.Attached(ClusterId, options.ClusterName, address);
    }

    private void RequireConfiguredCluster(string? expectedId, string address, WelcomeReply welcome)
    {
        if (!IdentityRules.MayAdopt(expectedId, welcome.ClusterId))
        {
            throw new RegisterConfigurationException(
                $"The node at {address} belongs to cluster {welcome.ClusterId}; "
                + $"this node is configured to join {expectedId}.");
        }

        if (!IdentityRules.MayAdopt(options.ClusterName, welcome.ClusterName))
        {
            throw new RegisterConfigurationException(
                $"The node at {address} belongs to the cluster named '{welcome.ClusterName}'; "
                + $"this node is configured to join '{options.ClusterName}'.");
        }
    }

    private async Task<IReadOnlyList<string>> FindAddressesAsync(PeerErrors problems, CancellationToken cancellationToken)
    {
        try
        {
            var discovered = options.Discover is { } discover ? await discover(cancellationToken) : [];
            var others = discovered.Where(address => address != peers.Self.Address);
            return [.. options.Attach.Concat(others).Distinct(StringComparer.Ordinal)];
        }
        catch (IOException exception)
        {
            problems["discovery"] = exception.Message;
            return [.. options.Attach.Distinct(StringComparer.Ordinal)];
        }
    }

    /// <summary>Sends a hello. Returns null unless the node answers and belongs to a cluster.</summary>
    private async Task<WelcomeReply?> ProbeMemberAsync(
        string address, string clusterId, PeerErrors problems, CancellationToken cancellationToken) =>
        await SendHelloAsync(address, clusterId, problems, cancellationToken) is { ClusterId.Length: > 0 } welcome ? welcome : null;

    // With a cluster id, the receiver records this node's address. Without one it only identifies itself, and if the hello is
    // addressed to its node id, it also gives this node its bootstrap promise.
    private async Task<WelcomeReply?> SendHelloAsync(
        string address, string clusterId, PeerErrors problems, CancellationToken cancellationToken, NodeId recipient = default)
    {
        try
        {
            var request = new HelloRequest(peers.Self.Node, peers.Self.Address);
            var reply = await client.CallAsync(address, clusterId, request, cancellationToken, recipient);
            if (PeerRules.Validate(reply) is { } violation)
            {
                throw new IOException($"{address}: invalid reply: {violation}");
            }

            if (reply is not WelcomeReply { ClusterId.Length: > 0 } welcome)
            {
                var reason = reply is RejectedReply rejected ? rejected.Reason : "that node has not joined a cluster yet";
                problems[address] = $"{address}: {reason}";
                return reply as WelcomeReply;
            }

            if (welcome.ClusterId == ClusterId)
            {
                peers.RecordAddress(welcome.Node, address);
            }

            return welcome;
        }
        catch (IOException exception)
        {
            problems[address] = exception.Message;
        }

        return null;
    }
}
