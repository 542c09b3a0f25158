using Orleans.Doozer.Consensus;
using Orleans.Doozer.Consensus.Identity;

namespace Orleans.Doozer.Clustering.Tests.Identity;

/// <summary>
/// Explores every interleaving of three empty silos that start together with two stores, and one restart. The invariant is that
/// all rows and all silos name one cluster, and that in the end every silo has both stores.
/// </summary>
public sealed class StoreExplorationTests
{
    private const int Silos = 3;
    private const int Stores = 2;

    private delegate RowDecision RowRule(StoreFacts self, StoreRow? replaced, IReadOnlyList<StoreRow> rows);

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Silos_StartTogetherWithTwoStores_FormOneCluster(bool listsDiffer) =>
        Assert.Null(Explore(IdentityRules.DecideRow, listsDiffer));

    [Fact]
    public void Silos_IgnoreTheRowsOfOtherStores_Split() =>
        Assert.StartsWith(
            "two clusters",
            Explore((self, _, _) => new(StoreStep.Bootstrap, self.ClusterId), listsDiffer: false),
            StringComparison.Ordinal);

    private static string? Explore(RowRule rule, bool listsDiffer)
    {
        var start = new State(new(), new(), new(Order: listsDiffer ? 1 : 0));
        var seen = new HashSet<State> { start };
        var pending = new Queue<State>(seen);
        while (pending.TryDequeue(out var state))
        {
            var silos = Enumerable.Range(0, Silos).ToList();
            var clusters = state.Rows.Select(row => row.ClusterId).Concat(silos.Select(index => state[index].ClusterId));
            if (clusters.OfType<string>().Distinct().Count() > 1)
            {
                return $"two clusters: {state}";
            }

            var steps = silos.SelectMany(index => Steps(state, index, rule)).ToList();
            if (steps.Count == 0 && !silos.TrueForAll(index => state[index].Has(0) && state[index].Has(1)))
            {
                return $"a silo lacks a store: {state}";
            }

            var restarts = silos.Where(_ => !state.HasRestarted).Select(index => Restart(state, index));
            foreach (var next in steps.Concat(restarts).Where(seen.Add))
            {
                pending.Enqueue(next);
            }
        }

        return null;
    }

    private static State Restart(State state, int index) =>
        state.With(index, state[index] with { Opened = 0, Insert = null, ReadRows = 0 }) with { HasRestarted = true };

    private static IEnumerable<State> Steps(State state, int index, RowRule rule)
    {
        var silo = state[index];
        if (silo.Insert is not null)
        {
            return [Insert(state, index)];
        }

        return silo.Opened < Stores ? [Read(state, index, rule)] : Copy(state, index);
    }

    /// <summary>Reads the table and decides about the silo's next store, as <c>StoreBootstrap</c> does.</summary>
    private static State Read(State state, int index, RowRule rule)
    {
        var silo = state[index];
        var node = NodeId.Parse($"N{index}");
        var row = state.RowOf(silo.Store);
        var self = new StoreFacts(node, silo.ClusterId, silo.Has(silo.Store), MustJoin: false) { HasOpenedStore = silo.Opened > 0 };

        // A store has no state without a row here, so the other silos have nothing to report.
        var others = new StoreSurvey(HasStore: false, IsAnySilent: false, IsBootstrapNodeAlive: false, TimeSpan.Zero);
        var step = IdentityRules.OpenStore(self, row, others);
        if (step == StoreStep.Open)
        {
            var opened = row!.BootstrapNode == node ? silo.Save(row.ClusterId, silo.Store) : silo;
            return state.With(index, opened with { Opened = silo.Opened + 1 });
        }

        Assert.Equal(StoreStep.Bootstrap, step);
        var decision = rule(self, row, state.Rows);
        Assert.Equal(StoreStep.Bootstrap, decision.Step);
        var insert = new StoreRow(decision.ClusterId ?? $"cluster of {node}", node, IsInMemory: false);
        return state.With(index, silo with { Insert = insert, ReadRows = state.Rows.Count });
    }

    /// <summary>Inserts the silo's row, unless the table has changed since the silo read it.</summary>
    private static State Insert(State state, int index)
    {
        var silo = state[index];
        var next = state.With(index, silo with { Insert = null, ReadRows = 0 });
        if (silo.ReadRows != state.Rows.Count)
        {
            return next;
        }

        return state.First is null ? next with { First = silo.Insert, FirstStore = silo.Store } : next with { Second = silo.Insert };
    }

    /// <summary>Copies a missing store from an active silo, which refuses a silo of another cluster.</summary>
    private static IEnumerable<State> Copy(State state, int index)
    {
        var silo = state[index];
        return from source in Enumerable.Range(0, Silos).Select(other => state[other])
               from store in Enumerable.Range(0, Stores)
               where source.Opened == Stores && source.Has(store) && !silo.Has(store)
               where IdentityRules.MayAdopt(silo.ClusterId, source.ClusterId!)
               select state.With(index, silo.Save(source.ClusterId!, store));
    }

    /// <param name="Order">The store that the silo opens first.</param>
    /// <param name="Opened">The number of stores that it has opened since it started.</param>
    /// <param name="Stored">A bit for each store whose state is on its disk.</param>
    /// <param name="Insert">The row that it is about to insert.</param>
    /// <param name="ReadRows">The number of rows that the table had when the silo decided to insert.</param>
    private sealed record Silo(
        int Order = 0, int Opened = 0, int Stored = 0, string? ClusterId = null, StoreRow? Insert = null, int ReadRows = 0)
    {
        public int Store => (Order + Opened) % Stores;

        public bool Has(int store) => (Stored & (1 << store)) != 0;

        public Silo Save(string clusterId, int store) => this with { ClusterId = clusterId, Stored = Stored | (1 << store) };
    }

    /// <param name="First">The row that was inserted first.</param>
    /// <param name="FirstStore">The store of that row.</param>
    private sealed record State(
        Silo A, Silo B, Silo C, StoreRow? First = null, int FirstStore = 0, StoreRow? Second = null, bool HasRestarted = false)
    {
        public List<StoreRow> Rows => [.. new[] { First, Second }.OfType<StoreRow>()];

        public Silo this[int index] => new[] { A, B, C }[index];

        public StoreRow? RowOf(int store) => store == FirstStore ? First : Second;

        public State With(int index, Silo silo) => index switch
        {
            0 => this with { A = silo },
            1 => this with { B = silo },
            _ => this with { C = silo },
        };
    }
}
