namespace Orleans.Doozer.Viewer.Feeds;

/// <summary>Selects the locks to list. The default selects all.</summary>
/// <param name="Search">A part of the name, in any case.</param>
/// <param name="OnlyProblems">Whether a lock must have waiters, or a holder that never expires.</param>
internal readonly record struct LockFilter(string? Search, bool OnlyProblems);
