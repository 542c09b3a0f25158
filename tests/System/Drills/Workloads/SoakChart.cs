using System.Globalization;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Requires that the callers are answered in each round of a minute, and draws the rounds as Mermaid charts.</summary>
internal sealed class SoakChart(Callers callers) : Workload
{
    private readonly List<int[]> _memory = [];
    private readonly List<int> _writes = [];

    public override Task CheckRoundAsync()
    {
        var figures = callers.Take();
        _memory.Add([.. Cluster.Storage.Select(OwnMemoryMiB)]);
        _writes.Add(figures.Writes.Length / 60);
        Run.Print($"  {figures}; memory {string.Join(' ', _memory[^1])} MiB");
        Require.That(figures.Writes.Length > 0 && figures.Reads.Length > 0, "no write or no read was answered in this minute");
        return Task.CompletedTask;
    }

    public override Task<string> FinishAsync()
    {
        Draw("Own memory of each node", "MiB", [.. Cluster.Storage.Select((_, node) => _memory.ConvertAll(row => row[node]))]);
        Draw("Acknowledged writes", "per second", [_writes]);
        return Task.FromResult($"{_writes.Average():0} writes a second");
    }

    /// <summary>Returns a process's memory without mapped files, which excludes the journal's page cache.</summary>
    private static int OwnMemoryMiB(Member node)
    {
        const string Field = "RssAnon:";
        var line = File.ReadLines($"/proc/{node.Process.Process.Id}/status")
            .First(line => line.StartsWith(Field, StringComparison.Ordinal));
        return int.Parse(line[Field.Length..].Replace("kB", "", StringComparison.Ordinal), CultureInfo.InvariantCulture) >> 10;
    }

    private void Draw(string title, string unit, List<int>[] lines) => Run.Print($"""

        ```mermaid
        xychart-beta
            title "{title}"
            x-axis "minutes" 1 --> {_writes.Count}
            y-axis "{unit}" 0 --> {lines.Max(line => line.Max()) * 5 / 4}
        {string.Join('\n', lines.Select(line => $"    line [{string.Join(", ", line)}]"))}
        ```
        """);
}
