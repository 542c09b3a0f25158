namespace Orleans.Doozer.Clustering;

/// <summary>The reachability of the register's acceptors.</summary>
/// <param name="Reachable">The addresses of the acceptors that answer.</param>
/// <param name="Replaced">The addresses at which another member answers, because the disk was replaced.</param>
/// <param name="Unreachable">The addresses of the remaining acceptors.</param>
internal sealed record AcceptorSurvey(IReadOnlyList<string> Reachable, IReadOnlyList<string> Replaced, IReadOnlyList<string> Unreachable);
