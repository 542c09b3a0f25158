using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;

namespace Orleans.Doozer.Runtime.Paxos;

/// <summary>A store's damaged decided data and its repairs, as of the replica's last step.</summary>
/// <param name="Damage">The damage that awaits its repair, or null.</param>
/// <param name="IsRebuilding">Whether the node started with the damage, and needs its peers to repair it.</param>
/// <param name="Count">The number of repairs since the start.</param>
internal sealed record RepairStatus(DamagedData? Damage, bool IsRebuilding, int Count)
{
    public static RepairStatus None { get; } = new(null, false, 0);

    /// <summary>Gets why the node neither votes nor serves, with the remedy, or null if it does.</summary>
    public string? Problem => IsRebuilding
        ? $"{Damage} is damaged, and the node waits for a peer with an intact copy. Start the other nodes, and keep this data "
            + $"directory. If no node has a copy, stop them all and {JournalErrors.SalvageAdvice}"
        : null;
}
