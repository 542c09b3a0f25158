using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.TestingHost;

/// <summary>Creates the first state of a test's store. All members start from it, so none has to join.</summary>
internal static class EmptyStore
{
    // The store accepts a member's address only after its format, and a voter only after its address.
    private static readonly Glob[] MemberFiles = Array.ConvertAll(
        [
            ControlFiles.Name, $"{ControlPaths.Nodes}/*/{StoreFormat.FileName}", $"{ControlPaths.Nodes}/**",
            $"{ControlPaths.Addresses}/**", $"{ControlFiles.VotersDirectory}/*",
        ],
        (string glob) => Glob.Parse(glob));

    /// <summary>Returns a journal for each member of <paramref name="model"/>, with its voters and none of its data.</summary>
    public static async Task<Dictionary<NodeId, MemoryJournal>> CreateJournalsAsync(string store, StoreView model)
    {
        var commands = MemberFiles.SelectMany(glob => model.Walk(glob)).DistinctBy(file => file.Path)
            .Select(file => new Command(null, WriteKind.Set, file.Path, file.Value, Revision.Missing))
            .Append(ControlFiles.VersionConfiguration());
        var state = StateMachine.CreateGenesis([.. commands], new()).CaptureAt(Slot.Zero);
        ConfigurationChange[] voters = [new(state.Slot.Next, new VotingConfiguration(ControlFiles.Voters(model)))];
        var chunks = SnapshotCodec.Encode(state, voters, Backup.ChunkBytes).ToList();
        var journals = ControlFiles.Nodes(model).ToDictionary(node => node, _ => new MemoryJournal());
        await Task.WhenAll(
            journals.Values.Select(journal => journal.SaveSnapshotAsync(store, state.Slot, chunks, CancellationToken.None)));
        return journals;
    }
}
