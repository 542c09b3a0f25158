using Orleans.Doozer;

namespace Doozer.Cli.Locks;

/// <summary>A holder of a lock, or a waiter for it.</summary>
internal sealed record LockEntry(string Name, string State, string Since, string Owner, string Path);

/// <summary>Derives the holders and waiters from the files of locks and semaphores.</summary>
internal static class LockList
{
    internal const string Waits = "waits";

    /// <summary>Lists all holders and waiters, grouped by lock and in queue order.</summary>
    /// <param name="listAsync">Lists the files that match a glob.</param>
    internal static async Task<IReadOnlyList<LockEntry>> ReadAsync(Func<string, Task<List<DoozerEntry>>> listAsync)
    {
        List<DoozerEntry> locks = await listAsync($"{LockFile.Locks}/**");
        List<DoozerEntry> semaphores = await listAsync($"{LockFile.Semaphores}/**");
        return
        [
            .. locks.GroupBy(file => LockQueueFiles.NameOf(file.Path))
                .SelectMany(queue => LockQueueFiles.Decode(queue, file => file.Path))
                .Select(entry => Describe(entry.File, entry.State)),
            .. semaphores.Select(file => Describe(file, LockState.HoldsOrWaits)),
        ];
    }

    /// <summary>Splits the value of a lock or lease file into its first word and the owner.</summary>
    internal static (string First, string Owner) Split(DoozerEntry file)
    {
        string[] parts = file.Text.Split(' ', 2);
        return (parts[0], parts.ElementAtOrDefault(1) ?? "");
    }

    private static LockEntry Describe(DoozerEntry file, LockState state)
    {
        (string since, string owner) = Split(file);
        string text = state switch
        {
            LockState.Holds => "holds",
            LockState.Shares => "shares",
            LockState.Waits => Waits,
            _ => "holds or waits",
        };
        return new LockEntry(LockQueueFiles.NameOf(file.Path), text, since, owner, file.Path);
    }
}
