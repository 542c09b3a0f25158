using System.Collections.Concurrent;
using System.Collections.Immutable;
using Microsoft.Extensions.Logging;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.Clustering;

/// <summary>Finds the cluster to join, the acceptors when they moved, and another process that runs as this node.</summary>
internal sealed class ClusterFinder(
    RegisterNodeOptions options, KnownPeers peers, DurableAcceptor acceptor, RegisterClient client, TimeProvider time, ILogger logger)
{
    private static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan FirstNotice = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan LastNotice = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan FarewellTime = TimeSpan.FromSeconds(10);
    private const int MostMembers = 64;

    // Members of a cluster that asked for this node's address: one that moved, and is on nobody's list.
    private readonly ConcurrentDictionary<string, bool> _members = new(StringComparer.Ordinal);
    private string? _successor;
    private volatile string? _caller;

    /// <summary>Drawn anew by each process: tells it from another that runs on a copy of its data.</summary>
    public long Instance { get; } = Random.Shared.NextInt64();

    /// <summary>Whom this node lets found a cluster; itself, if it is the first on its list.</summary>
    public FoundingPledge Pledge { get; } = new();

    /// <summary>What the node waits for before it has a cluster; null before it has looked for one.</summary>
    public string? Waits { get; private set; }

    private string ClusterId => acceptor.Votes.ClusterId;

    /// <summary>A node of a cluster asked who is here. Where it is, there is a cluster to join, and none must be founded beside it.</summary>
    public void HeardOf(string address)
    {
        if (_members.Count < MostMembers)
        {
            _members.TryAdd(address, true);
        }
    }

    /// <summary>A cluster called for another node at this address: its disk was replaced. To found another cluster would leave that one behind with all its files, even if none of its nodes is
    /// on the list. So this node founds none, and lets nobody else do it.</summary>
    public void HeardCall(string clusterId) => _caller = clusterId;

    /// <summary>Whether a cluster was founded by one node and never had more voters. What it has can only be little, or of long ago.</summary>
    public static bool IsAlone(string clusterId, long version, ImmutableArray<RegisterPeer> acceptors) =>
        version <= 1 && acceptors.Length <= 1 && clusterId.Length > 0 && !ClusterLineage.IsSuccessor(clusterId) && !RestoredId.Is(clusterId);

    /// <summary>Another node asks whether it may found a cluster.</summary>
    public void HeardAsk(RegisterPeer founder)
    {
        if (_caller is null)
        {
            Pledge.Ask(founder);
        }
    }

    /// <summary>A node of the cluster that took the place of this one asked who is here. Anybody can say that, so it is asked back, at an address that this node was given.</summary>
    public void HeardOfSuccessor(string address)
    {
        if (options.Attach.Contains(address))
        {
            _successor = address;
        }
    }

    /// <summary>Joins, however long it takes: the cluster's id is taken from whoever answers, once, and is kept for ever.</summary>
    /// <returns>Whether it joined; false when there is no cluster and this node is to found it.</returns>
    /// <exception cref="RegisterConfigurationException">It is another cluster than this node was told to join.</exception>
    public async Task<bool> AttachAsync(CancellationToken cancellationToken)
    {
        var began = time.GetTimestamp();
        var notice = TimeSpan.Zero;
        var isFounder = false;
        var answers = new Dictionary<string, WelcomeReply>();
        while (true)
        {
            var problems = new Problems();
            Pledge.BeginRound();
            string[] founders = Pledge.Founder is { } other && other.Node != peers.Self.Node ? [other.Address] : [];
            var addresses = (await FindAddressesAsync(problems, cancellationToken)).Concat(_members.Keys).Concat(founders).Distinct(StringComparer.Ordinal).ToList();
            var asksByName = isFounder && addresses.TrueForAll(answers.ContainsKey);
            answers = await AskAllAsync(addresses, asksByName ? answers : [], problems, cancellationToken);
            Pledge.Review(answers);
            var (step, about) = FoundingRule.Decide(addresses, peers.Self.Node, answers);
            if (step == Founding.Join)
            {
                await JoinAsync(about[0], answers[about[0]], cancellationToken);
                return true;
            }

            (isFounder, var founds) = options.CreateCluster is null
                ? default : FoundingRule.Announce(step, peers.Self.Node, answers, isFounder, asksByName);
            isFounder = isFounder && _caller is null && Pledge.Ask(peers.Self);
            if (isFounder && founds)
            {
                return false;
            }

            if (isFounder && step == Founding.Found)
            {
                continue;
            }

            if (!isFounder)
            {
                Pledge.GiveUp(peers.Self.Node);
            }

            // Said at once, then ever less often: a node may wait for days.
            var reason = Explain(step, string.Join(", ", about.Select(options.NameOf)), answers.Count > 0);
            Waits = $"{reason}. {problems}".Trim();
            if (time.GetElapsedTime(began) is var waited && waited >= notice)
            {
                notice = waited + TimeSpan.FromTicks(Math.Min((waited + FirstNotice).Ticks, LastNotice.Ticks));
                logger.WaitingToAttach(reason, $"{problems}");
            }

            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    /// <summary>Asks everybody that might know where the acceptors are now; answers of other clusters are no hint.</summary>
    public async Task FindAcceptorsAsync(Problems problems, CancellationToken cancellationToken)
    {
        var addresses = (await FindAddressesAsync(problems, cancellationToken)).Concat(peers.Acceptors.Select(peer => peer.Address));
        await Task.WhenAll(addresses.Where(address => address != peers.Self.Address).Distinct(StringComparer.Ordinal).Select(async address =>
        {
            if (await GreetAsync(address, ClusterId, problems, cancellationToken) is { } welcome && welcome.ClusterId == ClusterId)
            {
                peers.Learn(welcome.KnownVersion, welcome.KnownAcceptors);
            }
        }));
    }

    /// <summary>Which nodes of this cluster answer, by the addresses at which they were asked.</summary>
    public async Task<IReadOnlyDictionary<string, NodeId>> LookAroundAsync(CancellationToken cancellationToken)
    {
        var addresses = (await FindAddressesAsync(new Problems(), cancellationToken)).Concat(peers.Acceptors.Select(peer => peer.Address)).Concat(peers.Greeted)
            .Where(address => address != peers.Self.Address).Distinct(StringComparer.Ordinal).ToList();
        var answers = await Task.WhenAll(addresses.Select(address => GreetAsync(address, ClusterId, new Problems(), cancellationToken)));
        return addresses.Zip(answers).Where(pair => pair.Second is { } welcome && welcome.ClusterId == ClusterId && welcome.Node != peers.Self.Node)
            .ToDictionary(pair => pair.First, pair => pair.Second!.Node, StringComparer.Ordinal);
    }

    /// <summary>
    /// Refuses what a node that restarts must not do: go on where the operator has mixed two clusters up, or vote beside a process on a
    /// copy of its data. It needs nobody's answer.
    /// </summary>
    /// <exception cref="RegisterConfigurationException">One of them is so.</exception>
    public async Task CheckRestartAsync(CancellationToken cancellationToken)
    {
        foreach (var address in options.Attach)
        {
            for (var began = time.GetTimestamp(); await FindStrangerAsync(address, cancellationToken) is { } stranger;)
            {
                // The other may be about to end: it gives way to a claim, or starts now, too. Were both refused, none would be left.
                var patience = await ClaimAsync(address, stranger, cancellationToken) ? FarewellTime : GivesWay(stranger) ? options.OperationTimeout : TimeSpan.Zero;
                if (time.GetElapsedTime(began) >= patience)
                {
                    throw await RefuseAsync(address, stranger, cancellationToken);
                }

                await Task.Delay(Pause, time, cancellationToken);
            }
        }

        // Others may know more about the acceptors than the votes, which may be a copy from before the last move.
        await FindAcceptorsAsync(new Problems(), cancellationToken);
        if (client.Successor is { } successor)
        {
            throw IsOver($"it had lost most of its disks, and the node at {options.NameOf(successor)} belongs to the one that took its place");
        }

        if (await FindDoubleAsync(cancellationToken) is { } elsewhere)
        {
            throw new RegisterConfigurationException(RegisterNode.DescribeDouble(peers.Self.Node.Value, elsewhere));
        }
    }

    /// <summary>Asks who is at the addresses at which no node of this cluster answered last. One that has founded a cluster of its own there is told to give way. This one gives way to
    /// a cluster that was restored in its place and serves, or has been joined: nobody told it, if it stood still meanwhile or started while that one was away.</summary>
    public async Task ClaimPlacesAsync(CancellationToken cancellationToken)
    {
        // Not from where others once greeted: a node that was retired leaves its address to anybody.
        var addresses = options.Attach.Concat(peers.Acceptors.Select(peer => peer.Address));
        await Task.WhenAll(addresses.Where(address => address != peers.Self.Address && !client.HasMemberAt(address, ClusterId)).Distinct(StringComparer.Ordinal).Select(async address =>
        {
            // Only an address on the list is asked again at the next start.
            if (await FindStrangerAsync(address, cancellationToken) is { } stranger && !await ClaimAsync(address, stranger, cancellationToken)
                && options.Attach.Contains(address) && IsShutOut(address, stranger) && (stranger.KnownAcceptors.Length > 1 || await DecidesAsync(address, cancellationToken)))
            {
                options.Replaced?.Invoke();
            }
        }));
    }

    /// <summary>Where another process answers as this node; null when there is none, as far as the acceptors' addresses tell.</summary>
    public async Task<string?> FindDoubleAsync(CancellationToken cancellationToken)
    {
        if (Interlocked.Exchange(ref _successor, null) is { } successor)
        {
            await AskAsync(successor, ClusterId, new Problems(), cancellationToken);
        }

        // The node may have moved, or go by another name now; only an answer from there is another process.
        var (self, address) = peers.Self;
        var seat = peers.Acceptors.FirstOrDefault(peer => peer.Node == self).Address;
        return seat is not null && seat != address && await GreetAsync(seat, "", new Problems(), cancellationToken) is { } welcome
            && welcome.Node == self && welcome.Instance != Instance ? seat : null;
    }

    /// <summary>Waits a moment until a node answers at its address as one of this cluster.</summary>
    /// <exception cref="RegisterUnavailableException">It does not.</exception>
    public async Task RequireAnswerAsync(RegisterPeer peer, CancellationToken cancellationToken)
    {
        for (var began = time.GetTimestamp(); peer != peers.Self;)
        {
            var problems = new Problems();
            if (await GreetAsync(peer.Address, ClusterId, problems, cancellationToken) is { } welcome)
            {
                if (welcome.ClusterId == ClusterId && welcome.Node == peer.Node)
                {
                    return;
                }

                throw new RegisterUnavailableException(
                    $"Node {peer.Node} cannot become an acceptor: at {peer.Address} is node {welcome.Node} of cluster {welcome.ClusterId}.");
            }

            // A listener that has just come up may be slow to answer the first time; one that stays silent is refused.
            if (time.GetElapsedTime(began) >= options.OperationTimeout)
            {
                throw new RegisterUnavailableException($"Node {peer.Node} cannot become an acceptor: {problems}.");
            }

            await Task.Delay(Pause, time, cancellationToken);
        }
    }

    /// <summary>The node of another cluster; null when there is none. Where one took the place of the other, the node of the old one ends: this one later in its start, others when they
    /// are greeted there.</summary>
    private async Task<WelcomeReply?> FindStrangerAsync(string address, CancellationToken cancellationToken) =>
        await GreetAsync(address, "", new Problems(), cancellationToken) is { } welcome && welcome.ClusterId != ClusterId
            && !ClusterLineage.Replaces(ClusterId, welcome.ClusterId) && !ClusterLineage.Replaces(welcome.ClusterId, ClusterId) ? welcome : null;

    /// <summary>Tells a node that it founded a cluster at an address of this one.</summary>
    /// <returns>Whether it may give way; false when its cluster has had others, or this one has not.</returns>
    private async Task<bool> ClaimAsync(string address, WelcomeReply stranger, CancellationToken cancellationToken)
    {
        if (options.Displaces is null || IsAlone(ClusterId, peers.Version, peers.Acceptors) || !IsAlone(stranger.ClusterId, stranger.KnownVersion, stranger.KnownAcceptors))
        {
            return false;
        }

        await AskAsync(address, ClusterId, new Problems(), cancellationToken, stranger.Node);
        return true;
    }

    /// <summary>Whether a node that starts now, too, ends at the sight of this restored one. Of two restored clusters it is the one that nobody has joined, and of two such the one with the
    /// higher id: each node may have been given the backup.</summary>
    private bool GivesWay(WelcomeReply other) => RestoredId.Is(ClusterId)
        && (!RestoredId.Is(other.ClusterId) || (other.KnownAcceptors.Length <= 1 && (peers.Acceptors.Length > 1 || string.CompareOrdinal(ClusterId, other.ClusterId) < 0)));

    /// <summary>Why this node does not start beside another cluster. Where both are meant for the same addresses it is for good: else they would serve in turn, and each lose what the other was given.</summary>
    private async Task<RegisterConfigurationException> RefuseAsync(string address, WelcomeReply stranger, CancellationToken cancellationToken)
    {
        var name = options.NameOf(address);
        var isUnjoined = RestoredId.Is(ClusterId) && peers.Acceptors.Length <= 1;
        return isUnjoined && RestoredId.Is(stranger.ClusterId) && stranger.KnownAcceptors.Length <= 1
            ? IsOver($"it was restored from a backup, and so was the one of the node at {name}. One node restores, and the others start without --restore: only one such cluster can go on")
            : IsShutOut(address, stranger)
            ? IsOver($"the node at {name} belongs to one that was restored from a backup in its place")
            : isUnjoined && (RestoredId.Is(stranger.ClusterId) || await DecidesAsync(address, cancellationToken))
            ? IsOver($"it was restored from a backup and nobody has joined it, and the node at {name} belongs to another one that has gone on meanwhile")
            : new RegisterConfigurationException(
                $"This node belongs to cluster {ClusterId}, but the node at {name} belongs to cluster {stranger.ClusterId}. Both keep their data. Stop the one that should not be "
                + "here, perhaps with a disk from before a restore, and start the others again. To let this node join that cluster, start it with another, empty data directory, "
                + "and keep this one until you have seen that nothing is missing: 'doozerd --dump' prints its files.");
    }

    private bool IsShutOut(string address, WelcomeReply stranger) =>
        RestoredId.ShutsOut(stranger.ClusterId, ClusterId, options.Attach.Append(peers.Self.Address).Where(other => other != address));

    /// <summary>Whether the cluster of a node has its majority.</summary>
    private async Task<bool> DecidesAsync(string address, CancellationToken cancellationToken)
    {
        try
        {
            return await client.CallAsync(address, "", new ReadRequest(), cancellationToken) is ReadReply;
        }
        catch (IOException)
        {
            // Without one, it does not answer.
            return false;
        }
    }

    private static RegisterConfigurationException IsOver(string why) => new(
        $"This node's cluster is over: {why}. To let this node join that one, start it with another, empty data directory, and keep this one until you have seen "
        + "that nothing is missing: what clients wrote to the old cluster since then is only here.")
    { IsReplaced = true };

    private string Explain(Founding step, string about, bool isAnswered) => step switch
    {
        _ when _caller is { } caller => $"cluster {caller} still runs and calls for a node at this address, whose disk was replaced. This node joins it when one of its nodes can be found: name one "
            + "with -a. Only to give that cluster up, stop it for good, and start this node again",
        Founding.AwaitAnswers => $"no cluster is known yet, and before one is founded there must be an answer from {about}",
        Founding.AwaitFounder => $"there is no cluster yet; {about} founds one",
        Founding.Found => "there is no cluster yet, and another node is about to found one",
        _ when about.Length == 0 => "no address of the cluster is known",
        _ when isAnswered => $"no cluster could be joined at {about}, and this node founds none, because its own address, {options.NameOf(peers.Self.Address)}, is not on its list of all nodes",
        _ => $"no cluster could be joined at {about}",
    };

    private async Task<Dictionary<string, WelcomeReply>> AskAllAsync(
        IReadOnlyList<string> addresses, Dictionary<string, WelcomeReply> known, Problems problems, CancellationToken cancellationToken)
    {
        // This node may not reach itself at the address by which the others know it.
        var own = new WelcomeReply("", options.ClusterName, peers.Self.Node, 0, Pledge.Founder is { } founder ? [founder] : [], Instance);
        var answers = await Task.WhenAll(addresses.Select(async address =>
            address == peers.Self.Address ? own : await AskAsync(address, "", problems, cancellationToken, known.GetValueOrDefault(address)?.Node ?? default)));
        return addresses.Zip(answers).Where(pair => pair.Second is not null).ToDictionary(pair => pair.First, pair => pair.Second!, StringComparer.Ordinal);
    }

    private async Task JoinAsync(string address, WelcomeReply welcome, CancellationToken cancellationToken)
    {
        RequireWanted(address, welcome);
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

    private void RequireWanted(string address, WelcomeReply welcome)
    {
        if (!string.IsNullOrEmpty(options.ClusterId) && welcome.ClusterId != options.ClusterId)
        {
            throw new RegisterConfigurationException(
                $"The node at {address} belongs to cluster {welcome.ClusterId}; this node was told to join {options.ClusterId}.");
        }

        if (welcome.ClusterName != options.ClusterName)
        {
            throw new RegisterConfigurationException(
                $"The node at {address} belongs to the cluster named '{welcome.ClusterName}'; this node was told to join '{options.ClusterName}'.");
        }
    }

    private async Task<IReadOnlyList<string>> FindAddressesAsync(Problems problems, CancellationToken cancellationToken)
    {
        try
        {
            var discovered = options.Discover is { } discover ? await discover(cancellationToken) : [];
            return [.. options.Attach.Concat(discovered.Where(address => address != peers.Self.Address)).Distinct(StringComparer.Ordinal)];
        }
        catch (IOException exception)
        {
            problems["discovery"] = exception.Message;
            return [.. options.Attach.Distinct(StringComparer.Ordinal)];
        }
    }

    /// <summary>What a node of a cluster says about itself; null for any other.</summary>
    private async Task<WelcomeReply?> GreetAsync(string address, string clusterId, Problems problems, CancellationToken cancellationToken) =>
        await AskAsync(address, clusterId, problems, cancellationToken) is { ClusterId.Length: > 0 } welcome ? welcome : null;

    // Under the cluster's id the other notes where this node is. Without, it only says who it is; if it is asked by name, it stands by this node as a founder.
    private async Task<WelcomeReply?> AskAsync(string address, string clusterId, Problems problems, CancellationToken cancellationToken, NodeId name = default)
    {
        try
        {
            var reply = await client.CallAsync(address, clusterId, new HelloRequest(peers.Self.Node, peers.Self.Address), cancellationToken, name);
            if (PeerRules.Refuse(reply) is { } flaw)
            {
                throw new IOException($"{address}: what answers there cannot be true: {flaw}");
            }

            if (reply is not WelcomeReply { ClusterId.Length: > 0 } welcome)
            {
                problems[address] = $"{address}: {(reply is RejectedReply rejected ? rejected.Reason : "that node has not joined a cluster yet")}";
                return reply as WelcomeReply;
            }

            if (welcome.ClusterId == ClusterId)
            {
                peers.NoteAddress(welcome.Node, address);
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
