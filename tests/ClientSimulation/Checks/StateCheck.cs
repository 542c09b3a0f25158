namespace Orleans.Doozer.ClientSimulation;

/// <summary>Each state of <c>FollowAsync</c> is the store after a whole transaction, and the last one is current.</summary>
internal sealed class StateCheck(World world)
{
    private readonly Dictionary<(Machine Machine, string Glob), DoozerState> _latest = [];

    public void Received(Machine machine, string glob, DoozerState state)
    {
        world.Count("followed states");
        _latest[(machine, glob)] = state;
        var end = world.Log.TransactionEnds.Find(revision => revision >= state.Revision);
        if (!Matches(glob, state, end))
        {
            world.Fail(nameof(StateCheck), $"{machine.Name} saw a part of the transaction that ends at revision {end} in {glob}");
        }
    }

    public void Close(Machine machine, string glob) => _latest.Remove((machine, glob));

    public string? FindPending() => _latest
        .Where(follower => !follower.Key.Machine.IsDead && !Matches(follower.Key.Glob, follower.Value, world.Log.State.Revision))
        .Select(follower => $"{follower.Key.Machine.Name} has a stale state of {follower.Key.Glob}")
        .FirstOrDefault();

    private bool Matches(string glob, DoozerState state, Revision revision)
    {
        var pattern = Glob.Parse(glob);
        var expected = world.Log.Changes
            .Where(change => change.Revision <= revision && pattern.IsMatch(change.Path))
            .Reverse()
            .DistinctBy(change => change.Path)
            .Where(change => change.Kind == DoozerEventKind.Set)
            .Select(change => change.Revision);
        return expected.ToHashSet().SetEquals(state.Files.Values.Select(file => file.Revision));
    }
}
