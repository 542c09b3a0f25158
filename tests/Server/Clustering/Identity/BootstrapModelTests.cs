using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>
/// Models three nodes that discover their cluster in random order. Each probes one address at a time, so the replies are stale
/// when it decides. Nodes are temporarily unreachable, their lists differ and may be incomplete, and once a cluster exists its
/// disks are lost one at a time. There must never be a second cluster, and with identical lists every node eventually joins.
/// </summary>
public sealed class BootstrapModelTests
{
    private const int Seeds = 2_000;
    private static readonly string[] All = ["a", "b", "c"];

    /// <summary>The bugs that can be injected into the model.</summary>
    public enum Bug
    {
        None,
        SilentNodesAreNotAwaited,
        BootstrapNotAnnounced,
        PromisesEveryCandidate,
        LostDiskBootstrapsAgain,
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void ThreeNodes_HundredsOfOrders_FormOneCluster() => RequireOneCluster(300);

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public void ThreeNodes_ThousandsOfOrders_FormOneCluster() => RequireOneCluster(Seeds);

    [Theory]
    [InlineData(Bug.SilentNodesAreNotAwaited)]
    [InlineData(Bug.BootstrapNotAnnounced)]
    [InlineData(Bug.PromisesEveryCandidate)]
    [InlineData(Bug.LostDiskBootstrapsAgain)]
    public void ThreeNodes_WithAnInjectedBug_HaveTwoClusters(Bug bug) =>
        Assert.Contains("two clusters", Enumerable.Range(1, Seeds).Select(seed => Run(seed, bug)));

    private static void RequireOneCluster(int seeds) =>
        Assert.All(Enumerable.Range(1, seeds), seed => Assert.Equal("one cluster", Run(seed, Bug.None)));

    private static string Run(int seed, Bug bug)
    {
        var random = new Random(seed);
        var isSame = random.Next(2) == 0;

        // Without a node that is on every list, two bootstrap candidates could not learn of each other.
        var shared = All[random.Next(All.Length)];
        var known = All.First(name => name != shared);
        string[] ListOf(string name) => [.. All.Where(other => other == name || other == shared || (name == shared && other == known) || random.Next(2) == 0).OrderBy(_ => random.Next())];
        string[] ids = [.. All.OrderBy(_ => random.Next())];
        var nodes = All.Select((name, i) => new Node(name, isSame ? All : ListOf(name), ids[i])).ToList();
        for (int step = 0, lost = 0; step < 4_000; step++)
        {
            var node = nodes[random.Next(nodes.Count)];
            var isCalm = step > 2_000;
            node.IsAway = !isCalm && (random.Next(20) == 0 ? !node.IsAway : node.IsAway);
            if (lost < 4 && nodes.TrueForAll(one => one.Cluster.Length > 0) && random.Next(10) == 0)
            {
                // The node gets a new id, and the old id is lost with the disk.
                nodes[nodes.IndexOf(node)] = new(node.Address, node.List, $"{node.Address}{++lost}") { IsAlone = bug == Bug.LostDiskBootstrapsAgain };
            }
            else if (!node.IsAway)
            {
                node.Step(nodes, bug);
            }

            if (nodes.Where(one => one.Cluster.Length > 0).Select(one => one.Cluster).Distinct().Count() > 1)
            {
                return "two clusters";
            }
        }

        // With different lists, each node may wait for another; each node logs that it is waiting.
        return !isSame || nodes.TrueForAll(one => one.Cluster.Length > 0) ? "one cluster" : "a node never joins";
    }

    private sealed class Node(string address, string[] list, string id)
    {
        private readonly BootstrapPromise _promise = new();
        private readonly Dictionary<string, WelcomeReply> _answers = [];
        private string[] _known = [];
        private bool _isCandidate;
        private bool _asksByName;
        private int _asked;

        public string Address => address;

        public string[] List => list;

        /// <summary>Gets whether the node starts as if it had no list.</summary>
        public bool IsAlone { get; init; }

        public string Cluster { get; private set; } = "";

        public bool IsAway { get; set; }

        /// <summary>Probes one address, or decides once all addresses have been probed.</summary>
        public void Step(List<Node> nodes, Bug bug)
        {
            if (Cluster.Length > 0)
            {
                return;
            }

            var self = NodeId.Parse(id);
            if (_asked == 0)
            {
                _promise.BeginRound();
                string[] candidates = _promise.Candidate is { } candidate && candidate.Node != self ? [candidate.Address] : [];
                string[] asked = [.. (IsAlone ? [address] : list).Concat(candidates).Distinct()];
                _asksByName = _isCandidate && asked.All(_answers.ContainsKey);
                _known = asked;
                _answers.Clear();
            }

            if (_asked < _known.Length)
            {
                var asked = nodes.Single(node => node.Address == _known[_asked]);
                _asked++;
                if (asked == this || !asked.IsAway)
                {
                    _answers.Add(asked.Address, asked.Answer(_asksByName ? new(self, address) : null, bug));
                }

                return;
            }

            _asked = 0;
            _promise.ReleaseIfWithdrawn(_answers);
            var addresses = bug == Bug.SilentNodesAreNotAwaited ? [.. _known.Where(_answers.ContainsKey)] : _known;
            var facts = RegisterFacts.Bootstrap(self, _answers);
            var (step, about) = IdentityRules.Bootstrap(addresses, facts);
            var isBold = bug == Bug.BootstrapNotAnnounced;
            (_isCandidate, var bootstraps) = IdentityRules.Announce(step, facts, _isCandidate || isBold, _asksByName || isBold);
            _isCandidate = _isCandidate && _promise.TryGive(new(self, address));
            if (!_isCandidate)
            {
                _promise.Withdraw(self);
            }

            Cluster = step == BootstrapStep.Join ? _answers[about[0]].ClusterId : _isCandidate && bootstraps ? $"{id}'s" : "";
        }

        private WelcomeReply Answer(RegisterPeer? candidate, Bug bug)
        {
            if (candidate is { } asks && Cluster.Length == 0 && !_promise.TryGive(asks) && bug == Bug.PromisesEveryCandidate)
            {
                return new("", "test", NodeId.Parse(id), 0, [asks], 1);
            }

            return new(Cluster, "test", NodeId.Parse(id), 0, _promise.Candidate is { } other ? [other] : [], 1);
        }
    }
}
