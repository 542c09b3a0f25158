using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>
/// Decides which nodes a client connects to and uses, for both transports and the CLI. It is deterministic: each event appends
/// <see cref="Actions"/>, which the host performs in order. Only one thread at a time may call it.
/// </summary>
/// <remarks>
/// A node that answers is held until its cluster is accepted. The first cluster is accepted after a survey of the other addresses
/// finds no second one. A later cluster is accepted only if no address leads to the pinned one (<see cref="ClusterPin"/>).
/// </remarks>
internal sealed class ConnectionPolicy(IEnumerable<NodeEndpoint> seeds, ConnectionSettings settings, Random random)
{
    private const int EndpointsMax = 8;
    private const int MaxDiscoveredFailures = 5;

    // A paused node accepts connections and never answers, so the next address is tried in parallel after this time.
    private static readonly TimeSpan HeadStart = TimeSpan.FromMilliseconds(500);
    private static readonly TimeSpan InitialRetryDelay = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan MaxRetryDelay = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RefusedRetryDelay = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan StableConnectionTime = TimeSpan.FromSeconds(5);

    private readonly List<NodeEndpoint> _endpoints = [.. seeds.DistinctBy(seed => seed.Address)];
    private readonly List<NodeEndpoint> _untried = [];
    private readonly List<NodeEndpoint> _surveyed = [];     // The survey still waits for these.
    private readonly ClusterPin _pin = new(settings.ClusterName);
    private NodeEndpoint? _lastUsed;
    private bool _isSurveying;

    public bool IsOnDemand => settings.IsOnDemand;

    /// <summary>Gets the actions that the host has yet to perform.</summary>
    public Queue<ConnectionAction> Actions { get; } = new();

    /// <summary>
    /// Gets or sets the latest revision that the client has seen, in a reply or in the handshake of a restored cluster. The host
    /// sets it before each event, and it never decreases.
    /// </summary>
    public Revision SeenRevision { get; set => field = value > field ? value : field; }

    /// <summary>Starts to connect: once, or on demand whenever a call needs a new connection.</summary>
    /// <param name="excluded">The addresses to skip.</param>
    /// <param name="asksAll">Whether to ask all addresses at once and wait for their answers, instead of one at a time.</param>
    public void Connect(IReadOnlyCollection<string> excluded, bool asksAll)
    {
        foreach (var endpoint in _endpoints)
        {
            Close(endpoint);
            endpoint.Failure = null;
        }

        // The shuffle spreads clients over the nodes. The node that was just left comes last.
        _untried.AddRange(_endpoints.Where(endpoint => !excluded.Contains(endpoint.Address))
            .OrderBy(endpoint => !endpoint.IsSeed).ThenBy(endpoint => endpoint == _lastUsed).ThenBy(_ => random.Next()));
        if (asksAll)
        {
            _surveyed.AddRange(_untried);
            _surveyed.ForEach(endpoint => Dial(endpoint));
        }

        Decide();
    }

    /// <summary>Handles a node's answer to the handshake.</summary>
    public void OnConnected(NodeEndpoint endpoint, NodeInfo node)
    {
        (endpoint.State, endpoint.Node, endpoint.Failure) = (EndpointState.Held, node, null);
        _surveyed.Remove(endpoint);
        Decide();
    }

    /// <summary>Handles an attempt that failed or was rejected.</summary>
    public void OnFailed(NodeEndpoint endpoint, DialFailure failure)
    {
        Drop(endpoint, failure);
        Decide();
    }

    /// <summary>Handles a connection that has closed after being open for <paramref name="age"/>.</summary>
    public void OnClosed(NodeEndpoint endpoint, TimeSpan age)
    {
        // A node at its connection limit closes the oldest connection, so reconnecting at once would evict the next one.
        endpoint.Failures = age > StableConnectionTime ? -1 : endpoint.Failures;
        var wasHeld = endpoint.State == EndpointState.Held;
        Drop(endpoint, wasHeld ? new(FailureKind.Unreachable, "connection broke") : null);
        if (wasHeld)
        {
            Decide();
        }
    }

    /// <summary>Handles a call that the node did not serve. A client with a single connection then tries another node.</summary>
    public void OnSilent()
    {
        if (settings.IsOnDemand && _endpoints.Count > 1 && _lastUsed is { State: EndpointState.Used })
        {
            Close(_lastUsed);
        }
    }

    /// <summary>Handles the timer, which ends the survey or the current attempt's head start.</summary>
    public void OnTimer()
    {
        if (_isSurveying || _untried.Count > 0)
        {
            _surveyed.Clear();
            Decide();
        }
    }

    private void Decide()
    {
        var answers = _endpoints.FindAll(endpoint => endpoint.State is EndpointState.Held or EndpointState.Used);
        var own = answers.Find(answer => _pin.IsOwn(answer.Node));
        if (own is not null && !_isSurveying)
        {
            BeginSurvey(own.Node);
        }

        _isSurveying = own is not null && _surveyed.Count > 0;
        if (_isSurveying)
        {
            return;
        }

        if (own is null)
        {
            DecideWithoutOwnCluster(answers);
        }
        else if (_lastUsed is null && _pin.CheckFirst(answers) is { } problem)
        {
            answers.ForEach(answer => Drop(answer, new(FailureKind.Rejected, problem, Node: answer.Node)));
            Report(isConnected: false);
        }
        else
        {
            Use(answers);
        }
    }

    /// <summary>Before the first use, asks the seeds that are not listed as members, or were in another cluster.</summary>
    private void BeginSurvey(NodeInfo node)
    {
        foreach (var seed in _endpoints.Where(seed => _lastUsed is null && seed.State != EndpointState.Held))
        {
            var isUnlisted = node.Members.Count > 0 && !IsListed(seed, node);
            if (_surveyed.Contains(seed) || !(isUnlisted || seed.Failure?.Node is not null))
            {
                continue;
            }

            _surveyed.Add(seed);
            if (seed.State == EndpointState.Idle || seed.Failure is not null)
            {
                seed.Failure = null;
                Dial(seed);
            }
        }

        if (_surveyed.Count > 0)
        {
            Actions.Enqueue(new ConnectionAction.SetTimer(settings.SurveyTime));
        }
    }

    private void Use(List<NodeEndpoint> answers)
    {
        // A recovered cluster takes the pin from its predecessor, whichever answered first.
        foreach (var answer in answers.Where(answer => _pin.IsOwn(answer.Node)))
        {
            _pin.Accept(answer.Name, answer.Node.ClusterId);
        }

        answers.FindAll(answer => !_pin.IsOwn(answer.Node)).ForEach(Dismiss);
        var held = answers.FindAll(answer => answer.State == EndpointState.Held);
        foreach (var answer in settings.IsOnDemand ? held.Take(1) : held)
        {
            (answer.State, _lastUsed) = (EndpointState.Used, answer);

            // After a restore or a recovery, the old disks must not pass for a replacement. Any other cluster may be replaced
            // until the client has used it, as when a developer restarts a node that has no disk.
            if (answer.Node.Revision is { Value: >= ClusterIncarnation.MinEpoch } revision && revision != ClusterPin.AnyRevision)
            {
                SeenRevision = revision;
            }

            Actions.Enqueue(new ConnectionAction.Use(answer));
            Discover(answer.Node);
        }

        // A restored cluster may appear at the address of any member, including those that were not asked.
        var node = _lastUsed!.Node;
        _untried.FindAll(member => IsListed(member, node)).ForEach(member => _pin.Accept(member.Name, node.ClusterId));
        Report(isConnected: true);
    }

    private void DecideWithoutOwnCluster(List<NodeEndpoint> answers)
    {
        answers.FindAll(answer => !_pin.MayBeReplacement(answer)).ForEach(Dismiss);
        if (_untried.Count > 0)
        {
            Dial(_untried[0]);
            Actions.Enqueue(new ConnectionAction.SetTimer(HeadStart));
        }

        if (_endpoints.Exists(endpoint => endpoint is { State: EndpointState.Dialing, Failure: null }))
        {
            return;
        }

        if (answers.Find(answer => answer.State == EndpointState.Held) is not { } replacement)
        {
            Report(isConnected: false);
            return;
        }

        if (replacement.Node.Revision is null)
        {
            Dial(replacement, needsRevision: true);
            return;
        }

        if (_pin.TryReplace(replacement, SeenRevision))
        {
            var message = $"The cluster at {replacement.Name} was replaced by {replacement.Node.ClusterId}. The client uses it, "
                + "because its revisions continue above those of the previous one.";
            Actions.Enqueue(new ConnectionAction.Log(message, IsIgnored: false));
        }

        Decide();
    }

    private void Dismiss(NodeEndpoint answer)
    {
        var failure = _pin.Dismiss(answer, SeenRevision);
        if (failure.Kind != FailureKind.NotReady && answer.LoggedCluster != failure.Kind + answer.Node.ClusterId)
        {
            answer.LoggedCluster = failure.Kind + answer.Node.ClusterId;
            Actions.Enqueue(new ConnectionAction.Log(failure.Reason, IsIgnored: true));
        }

        Drop(answer, failure);
    }

    /// <summary>Adds the other members that a node lists. One that stays unreachable from here is removed again.</summary>
    private void Discover(NodeInfo node)
    {
        foreach (var (member, address) in settings.Discovers ? node.Members : [])
        {
            var isKnown = _endpoints.Exists(known => known.Address == address
                || (member.Length > 0 && known.Node.Node == member && known.State is EndpointState.Held or EndpointState.Used));
            if (!isKnown && _endpoints.Count < EndpointsMax)
            {
                _endpoints.Add(new(address, address, isSeed: false));
                Redial(_endpoints[^1]);
            }
        }
    }

    /// <summary>Reports the state. A rejection counts only if no node serves: one node may have a wrong secret.</summary>
    private void Report(bool isConnected)
    {
        foreach (var unused in _endpoints.Where(endpoint => settings.IsOnDemand && endpoint.State != EndpointState.Used))
        {
            unused.Failure ??= unused.State == EndpointState.Dialing ? new(FailureKind.Unreachable, "no answer yet") : null;
            Close(unused);
        }

        _untried.Clear();
        DialFailure[] failures = [.. _endpoints.Select(endpoint => endpoint.Failure).OfType<DialFailure>()];
        var isAllForeign = Array.TrueForAll(failures, failure => failure.Kind == FailureKind.OtherCluster);
        var refusal = Array.Find(failures, failure => failure.Kind == FailureKind.Rejected || isAllForeign);
        Actions.Enqueue(new ConnectionStatus(isConnected, failures, isConnected ? null : refusal));
    }

    private void Drop(NodeEndpoint endpoint, DialFailure? failure)
    {
        Close(endpoint);
        _surveyed.Remove(endpoint);
        endpoint.Failure = failure is { Name.Length: 0 } ? failure with { Name = endpoint.Name } : failure;
        endpoint.Failures++;
        if (!endpoint.IsSeed && endpoint.Failures >= MaxDiscoveredFailures)
        {
            _endpoints.Remove(endpoint);
            return;
        }

        Redial(endpoint);
    }

    private void Redial(NodeEndpoint endpoint)
    {
        var (first, longest) = endpoint.Failure?.Kind switch
        {
            FailureKind.Rejected or FailureKind.OtherCluster => (RefusedRetryDelay, RefusedRetryDelay),
            FailureKind.Full => (InitialRetryDelay, RefusedRetryDelay),
            _ => (InitialRetryDelay, MaxRetryDelay),
        };
        if (!settings.IsOnDemand)
        {
            Dial(endpoint, endpoint.Failures == 0 ? default : Backoff.GetDelay(endpoint.Failures - 1, first, longest, random));
        }
    }

    private void Dial(NodeEndpoint endpoint, TimeSpan delay = default, bool needsRevision = false)
    {
        Close(endpoint);
        _untried.Remove(endpoint);
        endpoint.State = EndpointState.Dialing;
        Actions.Enqueue(new ConnectionAction.Dial(endpoint, delay, needsRevision));
    }

    private void Close(NodeEndpoint endpoint)
    {
        if (endpoint.State != EndpointState.Idle)
        {
            endpoint.State = EndpointState.Idle;
            Actions.Enqueue(new ConnectionAction.Close(endpoint));
        }
    }

    private static bool IsListed(NodeEndpoint endpoint, NodeInfo node) =>
        node.Members.Any(member => member.Address == endpoint.Address);
}
