namespace Orleans.Doozer.Operations.Health;

/// <summary>A row of <see cref="NodeProblems"/> that only the node itself can detect, so only its probes report it.</summary>
/// <param name="Fails">The checks that the problem fails.</param>
/// <param name="DetectAsync">Describes the problem, or returns null if the node does not have it.</param>
internal sealed record LocalProblem(HealthCheck[] Fails, Func<ILocalNode, Task<string?>> DetectAsync)
{
    public LocalProblem(HealthCheck[] fails, Func<ILocalNode, string?> detect)
        : this(fails, node => Task.FromResult(detect(node)))
    {
    }

    /// <summary>Gets whether the checks report a warning instead of failing.</summary>
    public bool IsWarning { get; init; }
}
