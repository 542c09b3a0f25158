using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>
/// Keeps one value of a state unique. A view knows which grain has each value, so nothing is stored that could disagree with the
/// states.
/// </summary>
/// <remarks>
/// A write that takes a value also writes the value's fence, an empty file, on the condition that the fence is not newer than the
/// view in which the value was free. Of two writes that both found it free, the second therefore fails, and checks again.
/// </remarks>
internal sealed class UniqueKey(string name, ViewFollower view)
{
    // All silos must choose the same fence, so this number and the hash cannot change during a rolling upgrade.
    private const int Fences = 1024;

    private readonly ConditionalWeakTable<object, StrongBox<(Revision Revision, string? Value)>> _stored = [];

    /// <summary>Gets the function that returns a current table. A simulation must control the thread on which it continues.</summary>
    public Func<CancellationToken, Task<ViewTable>> CatchUpAsync { get; init; } = view.CatchUpAsync;

    /// <summary>Records the value that a holder's state has at a revision, so that a write which keeps it needs no check.</summary>
    public void Remember(object holder, Revision revision, string? value) =>
        _stored.GetOrCreateValue(holder).Value = (revision, value);

    public void Forget(object holder) => _stored.Remove(holder);

    /// <summary>Determines whether a write on top of a revision may give its state a value that it did not have.</summary>
    public bool MayTake(object holder, Revision expected, string value) =>
        !_stored.TryGetValue(holder, out var stored) || stored.Value != (expected, value);

    /// <summary>Returns the fence of the value that a write on top of a revision gives up, or null if it keeps or has none.</summary>
    public string? FindReleasedFence(object holder, StoredState state, Revision expected, string? value)
    {
        // A state that has migrated was never read here.
        var isKnown = _stored.TryGetValue(holder, out var stored) && stored.Value.Revision == expected;
        var earlier = isKnown ? stored!.Value.Value : view.Table.FindRow(view.Source.NameOf(state.Path))?.Key;
        return earlier is null || earlier == value ? null : FenceOf(earlier);
    }

    /// <summary>Returns the condition under which a state may have a value, or null if it already has that value.</summary>
    /// <param name="table">A complete table.</param>
    /// <param name="state">The state.</param>
    /// <param name="expected">The revision that the write requires of the state's file.</param>
    /// <param name="value">The value.</param>
    /// <exception cref="DuplicateKeyException">Another grain has the value.</exception>
    /// <exception cref="OrleansException">A state whose value is unknown may have it.</exception>
    public DoozerCompare? Decide(ViewTable table, StoredState state, Revision expected, string value)
    {
        var own = view.Source.NameOf(state.Path);
        var owners = table.Find(value).ToList();

        // A grain may keep a duplicate that a rollback, a load or a silo without this key has created.
        if (owners.Exists(owner => owner.Name == own && owner.Revision == expected))
        {
            return null;
        }

        // The message omits the value and its owner, because it can reach an end user.
        var failure = $"The {state} was not written";
        if (owners.Exists(owner => owner.Name != own))
        {
            throw new DuplicateKeyException(name, $"{failure}, because another grain has the same '{name}'. Choose another value.");
        }

        // A repair must not wait for the other states for which only the function threw, or no state could be the first.
        var unknowns = table.Unreadable.ContainsKey(own) ? table.Undecoded : table.Unreadable.Keys;
        if (unknowns.FirstOrDefault(other => other != own) is { } unknown)
        {
            throw new OrleansException($"{failure}, because {view.DescribeUnreadable(table, [unknown])}.");
        }

        return new(FenceOf(value), CompareKind.NotNewer, table.Revision);
    }

    private string FenceOf(string value) => OrleansFiles.FenceFile(view.Source.Files.Root, StableHash.ComputeHash(value) % Fences);
}
