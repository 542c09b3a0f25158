using System.Collections.Concurrent;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>The state of one store.</summary>
/// <param name="Name">The store's name.</param>
/// <param name="State">The state, or null if it could not be read.</param>
/// <param name="Problem">Why the state could not be read.</param>
internal sealed record StoreState(string Name, ClusterState? State, string Problem = "")
{
    /// <summary>Gets whether the store is unreadable only because an access token is limited to the default store.</summary>
    internal bool IsForbidden { get; init; }

    internal string Summary => State?.Summary ?? $"UNKNOWN: {Problem}";

    /// <summary>Gets whether another voter may fail, also for a store without a quorum.</summary>
    internal VoterReserve Reserve => State switch
    {
        null => new(null, $"its state is unknown: {Problem}", []),
        { IsHealthy: true, Split: null } => State.Reserve,
        _ => new(false, State.Summary, []),
    };

    internal bool IsFailing => State is null ? !IsForbidden : !State.TakesWrites || State.Split is not null;

    /// <summary>Gets the address of the node from which a recovery would keep the most, or null if none is known.</summary>
    internal string? BestSurvivor => State is not null && QuorumRemedy.BestSurvivor(State) is { } node ? State.NameOf(node) : null;
}

/// <summary>The states of all stores of a cluster. Each store has its own voters, so the worst one decides.</summary>
/// <param name="All">The stores, beginning with the one that the command selected.</param>
internal sealed record StoreStates(IReadOnlyList<StoreState> All)
{
    internal ClusterState Selected => All[0].State!;

    internal bool TakesWrites => !All.Any(store => store.IsFailing);

    /// <summary>Gets whether every readable store has a quorum and one leader, whether or not it is full.</summary>
    internal bool HasQuorum => All.All(store => store.IsForbidden || store.State is { IsHealthy: true, Split: null });

    /// <summary>Gets the state that most needs the operator's attention, among those that are known.</summary>
    internal ClusterState WorstKnown => Worst.State ?? Selected;

    /// <summary>Gets whether a voter of every store may fail.</summary>
    internal VoterReserve Reserve
    {
        get
        {
            StoreState? weakest = All.FirstOrDefault(store => store.Reserve.MayFail == false)
                ?? All.FirstOrDefault(store => store.Reserve.MayFail is null);
            if (weakest is null)
            {
                return new(true, "", [.. All.SelectMany(store => store.Reserve.Zones).Distinct().Order(StringComparer.Ordinal)]);
            }

            return weakest.Reserve with { Reason = weakest.Reserve.Reason + Suffix(weakest) };
        }
    }

    /// <summary>Gets why a rolling restart must wait, or null if it may continue.</summary>
    internal string? RestartObstacle => All.Where(store => !store.Reserve.AllowsRestart)
        .OrderBy(store => store.Reserve.MayFail is null)
        .Select(store => store.Reserve.Reason + Suffix(store))
        .FirstOrDefault();

    /// <summary>Gets a description of the first store that has an unreachable voter, or null if none has one.</summary>
    internal string? MissingVoters => All.Where(store => store.State?.VotersReachable < store.State?.Voters.Count)
        .Select(store => $"only {store.State!.VotersReachable} of {store.State.Voters.Count} voters are reachable{Suffix(store)}")
        .FirstOrDefault();

    /// <summary>Gets the summary line of the worst store.</summary>
    internal string Summary => Worst is { IsForbidden: true } hidden
        ? $"{Selected.Summary}, but the state of store {hidden.Name} is unknown: {hidden.Problem}"
        : Worst.Summary + Suffix(Worst);

    /// <summary>Gets the health of the worst store. If that is good, another store's notice turns it into a warning.</summary>
    internal HealthSummary Health
    {
        get
        {
            HealthSummary worst = HealthSummary.Of(WorstKnown);
            return worst.Status == ClusterHealth.Good && OtherNotices.FirstOrDefault() is { } notice
                ? worst with { Status = ClusterHealth.Warning, Remedy = notice }
                : worst;
        }
    }

    /// <summary>Gets the notices that the selected store lacks, each once and with the names of its stores.</summary>
    internal IEnumerable<string> OtherNotices =>
        from store in All.Skip(1)
        from notice in store.State?.Notices.Except(Selected.Notices) ?? []
        group store.Name by notice into names
        select $"{(names.Count() == 1 ? "Store" : "Stores")} {LostDisks.Join(names)}: {names.Key}";

    // A store with a procedure comes first, because only the worst store's procedure is printed.
    private StoreState Worst => All.FirstOrDefault(store => store.State?.Remedy is not null)
        ?? All.FirstOrDefault(store => store.IsFailing)
        ?? All.FirstOrDefault(store => store.Reserve.MayFail == false)
        ?? All.FirstOrDefault(store => store.Reserve.MayFail is null)
        ?? All[0];

    /// <summary>Wraps the state of a cluster's only store.</summary>
    internal static StoreStates Of(ClusterState state) => new([new(ServerError.Printable(state.Store), state)]);

    /// <summary>Surveys the other stores that the nodes of <paramref name="selected"/> serve, except the omitted ones.</summary>
    internal static async Task<StoreStates> SurveyAsync(
        ClusterSurvey first, ClusterState selected, string[] omitted, DoozerUri uri, TimeSpan timeout,
        TimeProvider time, CancellationToken cancellationToken)
    {
        // The nodes of a second copy are not among a store's own members, so the surveys share the addresses that they find.
        ILookup<string, ServerAddress> addresses = first.GetAddressesByStore();
        var further = new ConcurrentQueue<IEnumerable<ServerAddress>>();
        StoreState[] others = await Task.WhenAll(selected.OtherStores.Except(omitted).Select(SurveyStoreAsync));
        ClusterState? extended = await first.ExtendAsync(further.SelectMany(found => found), cancellationToken);
        return new([.. Of(extended ?? selected).All, .. others]);

        async Task<StoreState> SurveyStoreAsync(string store)
        {
            string name = ServerError.Printable(store);
            if (uri.Identity is { IsToken: true })
            {
                return new(name, null, "an access token is valid only in the default store") { IsForbidden = true };
            }

            try
            {
                DoozerUri all = uri with { Store = store, Addresses = [.. uri.Addresses.Union(addresses[store])] };
                using var survey = new ClusterSurvey(all, timeout, time);
                ClusterState state = await survey.SurveyAsync(cancellationToken);
                further.Enqueue(survey.GetAddressesByStore()[selected.Store]);
                return new(name, state);
            }
            catch (CommandException exception)
            {
                return new(name, null, exception.Message);
            }
        }
    }

    private string Suffix(StoreState store) => ReferenceEquals(store, All[0]) ? "" : $" (store {store.Name})";
}
