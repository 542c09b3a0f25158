namespace Orleans.Doozer.Consensus.Identity;

/// <summary>What a silo knows about itself when it opens a store.</summary>
/// <param name="Node">Its node.</param>
/// <param name="ClusterId">The cluster of its data, if any.</param>
/// <param name="HasState">Whether its journal has a state of the store.</param>
/// <param name="MustJoin">Whether it was told to join, and is not the cluster's bootstrap node.</param>
internal sealed record StoreFacts(NodeId Node, string? ClusterId, bool HasState, bool MustJoin)
{
    /// <summary>Gets whether the silo has opened another store since it started, and so belongs to that store's cluster.</summary>
    public bool HasOpenedStore { get; init; }

    /// <summary>Gets how many silos must list a new store before this one creates it beside silos that do not.</summary>
    public int RequiredSilos { get; init; }

    /// <summary>Gets the bootstrap node whose store the operator has given up, if any.</summary>
    public string? Abandoned { get; init; }

    /// <summary>Gets whether the silo has no disk.</summary>
    public bool IsInMemory { get; init; }

    /// <summary>Gets whether the silo bootstrapped its cluster before it began to open its stores.</summary>
    public bool IsBootstrapNode { get; init; }

    /// <summary>Gets whether the store is <c>default</c>.</summary>
    public bool IsDefaultStore { get; init; }

    /// <summary>Gets whether the silo lists <c>default</c> besides this store.</summary>
    public bool InheritsFromDefault { get; init; }

    /// <summary>Gets the facts of the silo's own copy of <c>default</c>, or null if it has none.</summary>
    public MemberFacts? Members { get; init; }
}

/// <summary>The facts about the cluster's nodes that a new store inherits from a copy of <c>default</c>.</summary>
/// <param name="HasDisks">Whether a member has a disk.</param>
/// <param name="IsStandby">Whether an operator has excluded the deciding silo from voting.</param>
internal sealed record MemberFacts(bool HasDisks, bool IsStandby)
{
    /// <summary>Combines several copies, of which any may be outdated. Returns null if there is none.</summary>
    public static MemberFacts? Merge(IEnumerable<MemberFacts?> copies)
    {
        var known = copies.OfType<MemberFacts>().ToList();
        return known.Count == 0 ? null : new(known.Exists(copy => copy.HasDisks), known.Exists(copy => copy.IsStandby));
    }
}

/// <summary>The current rows of the stores in one version of the membership table.</summary>
/// <param name="Row">The row of the store that is opened, if any.</param>
/// <param name="Default">The row of <c>default</c>, if any.</param>
/// <param name="All">The row of each store, the newest last.</param>
internal sealed record TableFacts(StoreRow? Row, StoreRow? Default, IReadOnlyList<StoreRow> All);

/// <summary>A silo's next step.</summary>
/// <param name="Step">The step.</param>
/// <param name="Row">The row that the silo inserts, opens the store with, or is refused by.</param>
internal sealed record StoreDecision(StoreStep Step, StoreRow? Row);

/// <summary>A store's row in Orleans' membership table.</summary>
/// <param name="ClusterId">The cluster that the store belongs to.</param>
/// <param name="BootstrapNode">The node that creates the first state; none if the store predates the row.</param>
/// <param name="IsInMemory">Whether no disk is known to hold the store, so that it is lost with its last node.</param>
internal sealed record StoreRow(string ClusterId, NodeId BootstrapNode, bool IsInMemory);

/// <summary>Whether a silo inserts a store's row, and which cluster the row names.</summary>
/// <param name="Step">
/// <see cref="StoreStep.Bootstrap"/> to insert the row, <see cref="StoreStep.Open"/> to join without one, or
/// <see cref="StoreStep.Refuse"/>.
/// </param>
/// <param name="ClusterId">The cluster of the new row, or null for a new cluster.</param>
internal sealed record RowDecision(StoreStep Step, string? ClusterId = null);

/// <summary>What the other active silos answered about a store.</summary>
/// <param name="HasStore">Whether one of them has the store.</param>
/// <param name="IsAnySilent">Whether one of them did not answer. It may have the store on its disk.</param>
/// <param name="IsBootstrapNodeAlive">Whether a row exists and its node is not declared dead. It may still be starting.</param>
/// <param name="Silence">The time since the first question, or since the latest heartbeat of a silent silo.</param>
internal sealed record StoreSurvey(bool HasStore, bool IsAnySilent, bool IsBootstrapNodeAlive, TimeSpan Silence)
{
    /// <summary>Gets the number of silos that list the store, including this one; null if all do.</summary>
    public int? ListedBy { get; init; }

    /// <summary>Gets the facts of their copies of <c>default</c>, or null if none has one.</summary>
    public MemberFacts? Members { get; init; }

    /// <summary>Summarizes the answers of the other silos.</summary>
    public static StoreSurvey Of(IReadOnlyCollection<StoreAnswer> answers, bool isBootstrapNodeAlive, TimeSpan silence) =>
        new(answers.Contains(StoreAnswer.HasStore), answers.Contains(StoreAnswer.Silent), isBootstrapNodeAlive, silence)
        {
            ListedBy = answers.Contains(StoreAnswer.NotListed) ? 1 + answers.Count(answer => answer == StoreAnswer.HasNone) : null,
        };
}

/// <summary>One silo's answer about a store.</summary>
internal enum StoreAnswer
{
    NotListed,
    HasNone,
    HasStore,
    Silent,
}

/// <summary>The next step of a silo that opens a store.</summary>
internal enum StoreStep
{
    /// <summary>The silo opens the store. Without a state, it creates one if the row names it, and otherwise joins.</summary>
    Open,

    /// <summary>The silo inserts the row of the store that it already has.</summary>
    Register,

    /// <summary>The silo inserts a row that names it as the store's bootstrap node.</summary>
    Bootstrap,

    /// <summary>The silo asks the other silos, and decides again with their answers.</summary>
    AskOthers,

    /// <summary>The silo reads the table again after a pause.</summary>
    Wait,

    /// <summary>The silo does not start, because its store is not the one that the other silos serve.</summary>
    Refuse,
}
