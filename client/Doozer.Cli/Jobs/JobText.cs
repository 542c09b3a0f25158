using System.Globalization;
using Doozer.Cli.Cluster;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Jobs;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Jobs;

/// <summary>Formats jobs for a terminal.</summary>
internal static class JobText
{
    /// <summary>Formats the list of jobs. Scripts parse its columns and their values.</summary>
    internal static string List(IEnumerable<JobReport> jobs)
    {
        var table = new TextTable("JOB", "DUE", "NEXT", "NOW", "LAST", "ENDED");
        foreach (JobReport job in jobs)
        {
            string now = job switch
            {
                { Running: { } run } => $"runs: {run.Owner}",
                { Paused: true } => "paused",
                { State.Turn: not null } => "begins",
                _ => "waits",
            };
            string ended = job.State.Last switch
            {
                null => "",
                { Error: { } error } => $"failed: {error}",
                { } last => $"well, after {Format(last.Ended - last.Began)}",
            };
            table.Add(job.Name, $"{job.Cron} {job.Zone}", Format(job.Next), now, Format(job.State.Last?.Turn?.Due), ended);
        }

        return table.ToString();
    }

    /// <summary>Formats one job with its history.</summary>
    internal static string Details(JobReport job)
    {
        (string Label, string? Value)[] facts =
        [
            ("Job:", job.Name), ("Status:", job.Status), ("Problem:", job.Problem), ("Schedule:", $"{job.State.Plan}"),
            ("Next run:", Format(job.Next)), ("Retry at:", DescribeRetry(job)), ("Runs in:", job.Running?.Owner),
            ("Started:", Format(job.Running?.Started)),
        ];
        string text = Lines(facts.Where(fact => fact.Value is [_, ..]).Select(fact => $"{fact.Label,-10}{fact.Value}"));
        if (job.History.Count == 0)
        {
            return text;
        }

        TextTable table = new TextTable("STARTED", "RESULT", "DURATION", "ATTEMPT", "PROCESS", "ERROR")
            .Numeric("DURATION", "ATTEMPT");
        foreach (JobReport.PastRun run in job.History)
        {
            string duration = Format(run.Ended - run.Started);
            table.Add(Format(run.Started), run.Outcome, duration, $"{run.Attempt}", run.Owner ?? "", run.Error ?? "");
        }

        text += $"\n{table}";
        if (job.History.FirstOrDefault(run => run.Exception is not null) is { Exception: { } exception } thrown)
        {
            text += $"\nException at {Format(thrown.Ended)}:\n{Lines(exception.ReplaceLineEndings("\n").Split('\n'))}";
        }

        return text;
    }

    internal static string Format(DateTimeOffset? time) => JobProblems.FormatTime(time);

    private static string DescribeRetry(JobReport job)
    {
        if (job.RetryAt is null && JobRules.FindPlannedRetry(job.State) is { } held)
        {
            return $"{Format(held.At)}, once the job is resumed";
        }

        return Format(job.RetryAt);
    }

    private static string Format(TimeSpan time) => string.Create(CultureInfo.InvariantCulture, $"{time.TotalSeconds:0.0} s");

    private static string Lines(IEnumerable<string> lines) =>
        string.Concat(lines.Select(line => $"{ServerError.Printable(line)}\n"));
}
