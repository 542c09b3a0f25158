namespace Doozer.Cli.Tests.Jobs;

/// <summary>A stored job state, and whether it is late.</summary>
/// <param name="Name">Describes the case.</param>
/// <param name="State">The content of the job's state file.</param>
/// <param name="IsRunning">Whether a process has claimed the job.</param>
/// <param name="IsLate">Whether the job is late at <see cref="Now"/>.</param>
internal sealed record JobDelayCase(string Name, string State, bool IsRunning, bool IsLate)
{
    public const string Now = "2026-06-04T12:00:00Z";

    private const string DaysAgo = "2026-06-01T02:00:00Z";
    private const string MinuteAgo = "2026-06-04T11:59:00Z";
    private const string Tomorrow = "2026-06-05T02:00:00Z";
    private const string Deadline = "\"00:05:00\"";

    public static IReadOnlyList<JobDelayCase> All { get; } =
    [
        new("not due", Format(Tomorrow), IsRunning: false, IsLate: false),
        new("due for a minute", Format(MinuteAgo), IsRunning: false, IsLate: false),
        new("due for days", Format(DaysAgo), IsRunning: false, IsLate: true),
        new("past its start deadline", Format(DaysAgo, startWithin: Deadline), IsRunning: false, IsLate: true),
        new("paused", Format(DaysAgo, isPaused: true), IsRunning: false, IsLate: false),
        new("running", Format(Tomorrow, Turn(DaysAgo)), IsRunning: true, IsLate: false),
        new("running past the next due time", Format(DaysAgo, Turn(DaysAgo), Deadline), IsRunning: true, IsLate: true),
        new("interrupted", Format(Tomorrow, Turn(DaysAgo)), IsRunning: false, IsLate: true),
        new("interrupted while catching up", Format(Tomorrow, Turn(MinuteAgo)), IsRunning: false, IsLate: true),
        new("interrupted and paused", Format(Tomorrow, Turn(DaysAgo), isPaused: true), IsRunning: false, IsLate: false),
        new("requested and paused", Format(Tomorrow, Turn(DaysAgo, count: 0), isPaused: true), IsRunning: false, IsLate: true),
    ];

    private static string Turn(string due, int count = 1) =>
        $$"""{ "first": "{{DaysAgo}}", "due": "{{due}}", "count": {{count}}, "attempt": 1 }""";

    private static string Format(string next, string turn = "null", string startWithin = "null", bool isPaused = false) => $$"""
        {
          "plan": { "cron": "0 2 * * *", "zone": "UTC", "startWithin": {{startWithin}} },
          "next": "{{next}}", "turn": {{turn}}, "isPaused": {{(isPaused ? "true" : "false")}}
        }
        """;
}
