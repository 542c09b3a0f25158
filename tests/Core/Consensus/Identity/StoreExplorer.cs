using Orleans.Doozer.Consensus.Identity;
using static Orleans.Doozer.Consensus.Tests.Identity.StoreWorld;

namespace Orleans.Doozer.Consensus.Tests.Identity;

/// <summary>
/// Visits every order in which silos open, create and copy two stores, with single and full restarts and replaced disks. A
/// restarted silo lists both stores, as in a rollout. The facts are gathered as <c>StoreBootstrap</c> gathers them.
/// </summary>
internal sealed class StoreExplorer
{
    public Func<StoreFacts, TableFacts, StoreSurvey?, string, StoreDecision> Rule { get; init; } = StoreRules.Decide;

    public Func<StoreRow?, string?, StoreRow?> MoveToDisk { get; init; } = StoreRules.MoveToDisk;

    /// <summary>Returns one state for each kind of violation.</summary>
    public Dictionary<string, StoreWorld> Explore(StoreWorld start)
    {
        var violations = new Dictionary<string, StoreWorld>();
        var seen = new HashSet<StoreWorld> { start };
        var pending = new Queue<StoreWorld>(seen);
        while (pending.TryDequeue(out var world))
        {
            var steps = world.Silos().SelectMany(silo => Steps(world, silo)).Where(next => next != world).ToList();
            foreach (var violation in Check(world, isSettled: steps.Count == 0))
            {
                violations.TryAdd(violation, world);
            }

            foreach (var next in steps.Concat(Faults(world)).Where(seen.Add))
            {
                pending.Enqueue(next);
            }
        }

        return violations;
    }

    private static IEnumerable<string> Check(StoreWorld world, bool isSettled)
    {
        // The copies of stopped silos count too, so the copy that serves is the one on the disks.
        if (Stores.Any(store => world.CopiesOf(store).Count > 1))
        {
            yield return "two copies";
        }

        var silos = world.Silos();
        var disks = silos.Where(silo => !silo.IsInMemory && (silo.DefaultCopy ?? silo.SecondCopy) is not null).ToList();
        if (disks.DistinctBy(silo => silo.ClusterId).Count() > 1)
        {
            yield return "two clusters";
        }

        if (disks.Count > 0 && silos.Any(silo => (silo.IsInMemory || silo.IsStandby) && IsCreating(silo, Second)))
        {
            yield return "wrong first voter";
        }

        // A store whose only copy was lost needs an operator if the cluster has disks, or if doozerd has lost its bootstrap node.
        var isLost = Stores.Any(store => world.RowOf(store) is not null && world.CopiesOf(store).Count == 0);
        var needsOperator = (isLost && !silos.All(silo => silo.IsInMemory)) || silos.Any(world.IsLeftOver)
            || (world.RegisterCluster is not null && !world.A.IsBootstrapNode && world.CopiesOf(Default).Count == 0);
        if (isSettled && !needsOperator && silos.All(silo => silo.Listed.Length == 2)
            && silos.Any(silo => !silo.IsActive || silo.DefaultCopy is null || silo.SecondCopy is null))
        {
            yield return "a silo lacks a store";
        }
    }

    private static bool IsCreating(StoreSilo silo, char store) =>
        silo.Insert is { } insert && insert.Store == store && silo.CopyOf(store) is null;

    private static IEnumerable<StoreWorld> Faults(StoreWorld world)
    {
        if (world.Faults == 0)
        {
            yield break;
        }

        var spent = world with { Faults = world.Faults - 1 };
        yield return spent.WithAll(Restart);
        foreach (var silo in world.Silos())
        {
            yield return spent.With(silo, Restart(silo));
            yield return spent.With(silo, Replace(silo));
        }

        StoreSilo Restart(StoreSilo silo) => silo.IsInMemory ? Replace(silo) : silo with
        {
            Listed = Stores,
            Opened = 0,
            Insert = null,
            StartedEmpty = silo.DefaultCopy is null && silo.SecondCopy is null,
        };

        StoreSilo Replace(StoreSilo silo) => new(NodeId.Parse($"{silo.Node}X"), silo.IsInMemory) { ClusterId = world.RegisterCluster };
    }

    private IEnumerable<StoreWorld> Steps(StoreWorld world, StoreSilo silo)
    {
        if (silo.Insert is var (inserted, row))
        {
            return [world.WithRow(inserted, row)];
        }

        if (!silo.IsActive)
        {
            return [Decide(world, silo, silo.Listed[silo.Opened])];
        }

        // A running silo copies a missing store, and keeps checking whether it may create it, as MissingStore does.
        return silo.Listed.Where(store => silo.CopyOf(store) is null)
            .SelectMany(store => Copy(world, silo, store).Append(Decide(world, silo, store)));
    }

    private StoreWorld Decide(StoreWorld world, StoreSilo silo, char store)
    {
        var mustJoin = world.RegisterCluster is not null && store == Default && !silo.IsBootstrapNode;
        var self = new StoreFacts(silo.Node, silo.ClusterId, silo.CopyOf(store) is not null, mustJoin)
        {
            HasOpenedStore = silo.Opened > 0,
            RequiredSilos = silo.StartedEmpty ? 3 : 0,
            IsInMemory = silo.IsInMemory,
            IsBootstrapNode = silo.IsBootstrapNode && !silo.IsActive,
            IsDefaultStore = store == Default,
            InheritsFromDefault = store != Default && silo.Listed.Contains(Default),
            Members = store == Default ? null : MembersAt(world, silo, silo),
        };
        var newCluster = $"cluster of {silo.Node}";
        var (step, row) = Rule(self, world.Table(store), null, newCluster);
        if (step == StoreStep.AskOthers)
        {
            (step, row) = Rule(self, world.Table(store), Survey(world, silo, store, self.InheritsFromDefault), newCluster);
        }

        if (step is StoreStep.Register or StoreStep.Bootstrap)
        {
            return world.With(silo, silo with { Insert = (store, row!) });
        }

        if (step != StoreStep.Open)
        {
            return world;
        }

        var opened = !self.HasState && row?.BootstrapNode == silo.Node ? silo.Save(store, silo.Node, row.ClusterId) : silo;
        return world.With(silo, opened with { Opened = Math.Min(silo.Opened + 1, silo.Listed.Length) });
    }

    private static StoreSurvey Survey(StoreWorld world, StoreSilo self, char store, bool inherits)
    {
        var others = world.Silos().Where(silo => silo.IsActive && silo.Node != self.Node).ToList();
        var isAlive = world.RowOf(store) is { IsInMemory: true } row && world.Silos().Any(silo => silo.Node == row.BootstrapNode);
        var survey = StoreSurvey.Of(others.ConvertAll(Answer), isAlive, TimeSpan.Zero);
        var members = MemberFacts.Merge(others.Where(Admits).Select(other => MembersAt(world, other, self)));
        return inherits ? survey with { Members = members } : survey;

        bool Admits(StoreSilo silo) => self.ClusterId is null || silo.ClusterId == self.ClusterId;

        StoreAnswer Answer(StoreSilo silo)
        {
            if (!silo.Listed.Contains(store) || !Admits(silo))
            {
                return StoreAnswer.NotListed;
            }

            return silo.CopyOf(store) is null ? StoreAnswer.HasNone : StoreAnswer.HasStore;
        }
    }

    // In the worst case, a copy does not show the disks that have registered after its own node.
    private static MemberFacts? MembersAt(StoreWorld world, StoreSilo holder, StoreSilo asking) =>
        holder.DefaultCopy is null ? null : new(!holder.IsInMemory || world.HasRegisteredDisk, asking.IsStandby);

    /// <summary>Copies a store from an active silo, which refuses a silo of another cluster.</summary>
    private IEnumerable<StoreWorld> Copy(StoreWorld world, StoreSilo silo, char store)
    {
        foreach (var source in world.Silos().Where(source => source.IsActive))
        {
            if (source.CopyOf(store) is { } copy && IdentityRules.MayAdopt(silo.ClusterId, source.ClusterId!)
                && (silo.IsInMemory || StoreRules.MayCopy(world.Table(store), source.ClusterId!)))
            {
                yield return !silo.IsInMemory && MoveToDisk(world.RowOf(store), source.ClusterId) is { } durable
                    ? world.WithRow(store, durable)
                    : world.With(silo, silo.Save(store, copy, source.ClusterId!));
            }
        }
    }
}
