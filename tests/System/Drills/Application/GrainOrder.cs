using System.Text.Json;

namespace Orleans.Doozer.SystemTests.Drills;

internal enum GrainTask
{
    None,
    SetReminders,

    /// <summary>Transfer between the round's accounts, and compete for its lock.</summary>
    Work,

    /// <summary>Read the balances of the round's accounts.</summary>
    Audit,
}

/// <summary>What the drill wants a silo to do. A file carries it, because no partition affects that.</summary>
/// <param name="Round">The number of the fault. Each has new accounts, so that its victim can activate them.</param>
internal sealed record GrainOrder(GrainTask Task, int Round = 0)
{
    public static GrainOrder None { get; } = new(GrainTask.None);

    /// <summary>Reads a silo's order from the working directory.</summary>
    public static async Task<GrainOrder> ReadAsync(string silo) =>
        File.Exists(FileOf(silo)) ? JsonSerializer.Deserialize<GrainOrder>(await File.ReadAllTextAsync(FileOf(silo)))! : None;

    public void Write(string directory, string silo)
    {
        var path = Path.Combine(directory, FileOf(silo));
        File.WriteAllText($"{path}.new", JsonSerializer.Serialize(this));
        File.Move($"{path}.new", path, overwrite: true);
    }

    private static string FileOf(string silo) => $"{silo}.order";
}
