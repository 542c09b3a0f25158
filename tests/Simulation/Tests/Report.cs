using System.Globalization;

namespace Orleans.Doozer.Simulation;

internal static class Report
{
    /// <summary>Formats the details needed to reproduce a run.</summary>
    public static string Of(SimResult result)
    {
        if (result.Failure is not null)
        {
            return string.Join('\n', [.. result.LastEvents, $"{result.Options}", $"seed {result.Seed}: {result.Failure}"]);
        }

        var verdict = result.Undecided is null ? "passed" : $"linearizability: {result.Undecided}";
        return $"seed {result.Seed}: {verdict}; {result.Slots} slots, {result.Writes} writes, {result.Events} events, "
            + $"trace {result.Hash:x16}";
    }

    /// <summary>Returns one line per seed, which must be identical in every process and build.</summary>
    public static IEnumerable<string> Hashes(long seeds)
    {
        for (var seed = 1UL; seed <= (ulong)seeds; seed++)
        {
            var result = SimRun.Run(seed);
            yield return string.Create(
                CultureInfo.InvariantCulture, $"{seed} {result.Hash:x16} {result.Events} events {result.Slots} slots {result.Writes} writes");
        }
    }
}
