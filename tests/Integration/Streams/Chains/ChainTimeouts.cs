namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// The states that own the named timeouts of a <see cref="ChainWorld"/>. A state's value is the name that its last write has
/// scheduled or canceled, from which the checks learn that write's purpose without reading its deletions.
/// </summary>
internal sealed class ChainTimeouts(ChainWorld world)
{
    /// <summary>The value of a cleared state.</summary>
    public const byte AllNames = byte.MaxValue;

    private const int Names = 3;

    private readonly StateTimeouts _timeouts = new(static () => [(DoozerOptions.DefaultStore, Batches.Files)]);

    public static string[] States { get; } = [.. Enumerable.Range(0, 4).Select(key => $"/grain/shop/Default/owner{key}/state")];

    /// <summary>Makes a scheduled batch a timeout of some state, in place of the earlier one with its name.</summary>
    public async Task ScheduleAsync(WriteDraft draft, DoozerWrite batch)
    {
        var name = (byte)world.Random.Next(Names);
        var state = await WriteStateAsync(draft, name);
        await _timeouts.CreateReplacement(world.Client, state, new() { [$"{name}"] = true }, new()).PrepareAsync(draft, default);
        var pointers = TimeoutPointer.DirectoryOf(Batches.Files, batch.Path, state, $"{name}");
        draft.AddStreamWrite(batch);
        draft.AddStreamWrite(new(WriteKind.Append, pointers, TimeoutPointer.Format(new($"{name}", "owner/1"))));
    }

    /// <summary>Cancels one timeout of some state.</summary>
    public async Task CancelAsync(WriteDraft draft)
    {
        var name = (byte)world.Random.Next(Names);
        var state = await WriteStateAsync(draft, name);
        await _timeouts.CreateReplacement(world.Client, state, new() { [$"{name}"] = false }, new()).PrepareAsync(draft, default);
    }

    /// <summary>Clears some state, which cancels all of its timeouts.</summary>
    public async Task ClearAsync(WriteDraft draft)
    {
        var state = await WriteStateAsync(draft, AllNames);
        await _timeouts.CreateDeletion(world.Client, state).PrepareAsync(draft, default);
    }

    private async Task<string> WriteStateAsync(WriteDraft draft, byte name)
    {
        var state = States[world.Random.Next(States.Length)];
        var stored = await world.Client.StatAsync(state);
        if (world.Bug != ChainBug.TimeoutIsUnconditional)
        {
            draft.Require(new(state, CompareKind.At, stored.Revision));
        }

        draft.AddStorageWrite(new(WriteKind.Set, state, new[] { name }));
        return state;
    }
}
