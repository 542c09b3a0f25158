namespace Orleans.Doozer.Viewer.Tests.Support;

/// <summary>These tests run without others, because they read process-wide metrics or need replies within real timeouts.</summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
