namespace Orleans.Doozer.SystemTests.Stops;

/// <summary>The differences between the stop of one version and those of earlier releases.</summary>
internal sealed record StopVerdict(IReadOnlyList<string> Failures, IReadOnlyList<string> Notes)
{
    public static StopVerdict Of(StopCase row, StopOutcome outcome, IEnumerable<(string Name, StopOutcome Outcome)> releases)
    {
        List<string> failures = [];
        List<string> notes = [];
        var unexpected = outcome.Losses & ~row.MayLose;
        if (unexpected != Losses.None)
        {
            failures.Add($"loses {unexpected}");
        }

        foreach (var (name, released) in releases)
        {
            var worse = outcome.FindLossesBeyond(released) & row.MayLose;
            var unaccepted = worse & ~row.Accepted.Losses;
            if (unaccepted != Losses.None)
            {
                failures.Add($"loses more {unaccepted} than {name}");
            }
            else if (worse != Losses.None)
            {
                notes.Add($"loses more {worse} than {name}, because {row.Accepted.Reason}");
            }

            if (outcome.Order != released.Order)
            {
                notes.Add($"stops in another order than {name}");
            }

            if (outcome.IsSlowerThan(released))
            {
                notes.Add($"takes {outcome.Duration.TotalSeconds:0.0} s, and {released.Duration.TotalSeconds:0.0} s on {name}");
            }
        }

        return new(failures, notes);
    }
}
