using Orleans.Doozer.Clustering;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.SystemTests.Startup;

/// <summary>
/// Runs one table of starts against doozerd, <c>UseEmbeddedDoozer</c> and the individual calls. A case has one result for all
/// three, or lists each difference with its reason.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StartupTableTests
{
    private const string Member = "empty";
    private const string Doubtful = "DOZER_DATA_DIR";
    private const string Misspelled = "DOOZER_SECRT";

    private static readonly StartResult NewStore = new(StartResult.ServesNewStore);
    private static readonly StartResult Data = new(StartResult.ServesData);
    private static readonly StartResult Doubted = StartResult.Fails<OrleansConfigurationException>(1, $"{Doubtful} is not");
    private static readonly StartResult Refused = StartResult.Fails<OrleansConfigurationException>(1, $"{Misspelled} is not");
    private static readonly StartResult Fenced = StartResult.Fails<RegisterConfigurationException>(1, "This node is fenced");
    private static readonly StartResult Damaged = StartResult.Fails<JournalException>(2, "damaged");

    private static readonly StartCase[] Cases =
    [
        new(Member, NewStore),
        new("joined", Data) { Peer = PeerKind.Member },
        new("restored", Data) { Change = DiskChange.Restore, Peer = PeerKind.Down },
        new("must-join", new(StartResult.Waits, "another node is about to bootstrap"))
        {
            Change = DiskChange.JoinMarker,
            Peer = PeerKind.Empty,
        },
        new("fenced at its start", Fenced) { From = Member, Peer = PeerKind.Successor },
        new("fenced while it serves", Fenced) { From = Member, Peer = PeerKind.LateSuccessor },
        new("fenced at an earlier start", Fenced) { From = "fenced at its start" },
        new("fenced while it served", Fenced) { From = "fenced while it serves" },
        new("damaged", Damaged) { From = Member, Change = DiskChange.Damage, Peer = PeerKind.Down },
        new("recovered", Data) { From = "damaged", Change = DiskChange.Recover, Peer = PeerKind.Down },

        // The individual calls have no section in which a setting could be doubtful, and no option to replace a node.
        new("doubtful and empty", Doubted) { StrayVariable = Doubtful, Individual = NewStore },
        new("doubtful with data", Data with { Log = Doubted.Log }) { From = Member, StrayVariable = Doubtful, Individual = Data },
        new("misspelled with data", Refused) { From = Member, StrayVariable = Misspelled, Individual = Data },
        new("damaged, and may replace itself", new(StartResult.Waits, "it cannot replace itself yet"))
        {
            From = "damaged",
            Peer = PeerKind.Down,
            ReplacesDamaged = true,
            Individual = Damaged,
        },

        // Released silos join with such a setting, so it only keeps them from creating a cluster.
        new("doubtful beside a cluster", Data with { Log = Doubted.Log })
        {
            StrayVariable = Doubtful,
            Peer = PeerKind.Member,
            Doozerd = Doubted,
            Individual = Data,
        },

        // A refused restore may have left such a marker in the directory of a healthy, released silo.
        new("marker without a cluster ID", Data) { From = Member, Change = DiskChange.ReleasedMarker, Doozerd = Fenced },
    ];

    [Fact]
    public Task Start_InEachHost_DiffersOnlyAsListed() => Task.WhenAll(Enum.GetValues<HostKind>().Select(RunTableAsync));

    private static async Task RunTableAsync(HostKind host)
    {
        using var runner = new StartRunner(host, Member);
        foreach (var each in Cases)
        {
            var expected = each.ResultIn(host);

            var actual = await runner.RunAsync(each);

            Assert.True(
                actual.Outcome == expected.OutcomeIn(host) && actual.Log.Contains(expected.Log, StringComparison.Ordinal),
                $"{host}, {each.Name}: expected {expected}, but got {actual}");
        }
    }
}
