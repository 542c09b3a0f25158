namespace Orleans.Doozer.Server.Tests;

/// <summary>
/// These tests run without others, because they use process-wide state: metrics, or the permits of <c>SlowWorkLimiter</c>.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
