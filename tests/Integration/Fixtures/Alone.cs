namespace Orleans.Doozer.Integration.Tests;

/// <summary>
/// These tests run without others, because they measure the heap or listen to activities. A listener changes the calls of every
/// silo in the process, even if it samples nothing.
/// </summary>
[CollectionDefinition(nameof(Alone), DisableParallelization = true)]
public sealed class Alone;
