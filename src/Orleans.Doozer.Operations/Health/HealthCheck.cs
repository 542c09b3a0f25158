namespace Orleans.Doozer.Operations.Health;

/// <summary>A named check of <c>/livez</c> or <c>/readyz</c>. <see cref="NodeProblems"/> defines when it fails.</summary>
/// <param name="Name">The name in the verbose response.</param>
/// <param name="Route">The route that runs the check.</param>
internal sealed record HealthCheck(string Name, string Route)
{
    public const string LiveRoute = "livez";
    public const string ReadyRoute = "readyz";

    public static HealthCheck Live(string name) => new(name, LiveRoute);

    public static HealthCheck Ready(string name) => new(name, ReadyRoute);
}

/// <summary>The reason why a check does not pass.</summary>
/// <param name="Message">The problem, and its remedy if there is one.</param>
/// <param name="IsWarning">Whether the route still succeeds.</param>
internal sealed record HealthFinding(string Message, bool IsWarning = false);
