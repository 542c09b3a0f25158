namespace Orleans.Doozer.SystemTests.Drills;

internal delegate Task<Member> MemberChoice(DrillRun run);

/// <summary>Chooses the victim of a fault.</summary>
internal static class Target
{
    public const string BootstrapLine = "bootstrapped cluster";

    public static MemberChoice Leader { get; } = run => run.Cluster.FindLeaderAsync(run.Stop);

    public static MemberChoice Follower { get; } = async run => run.Pick(run.Cluster.Storage.Except([await Leader(run)]));

    /// <summary>Gets the storage node that has run the longest, on which routes that never move collect.</summary>
    public static MemberChoice Oldest { get; } = run => Task.FromResult(run.Cluster.Storage.MinBy(node => node.Launched)!);

    public static MemberChoice BootstrapNode { get; } = run => Task.FromResult(
        run.Cluster.Storage.First(node => node.LogSince(0).Contains(BootstrapLine, StringComparison.OrdinalIgnoreCase)));

    public static MemberChoice Any(Role role) => run => Task.FromResult(run.Pick(run.Cluster.Of(role)));

    /// <summary>Chooses by the number of the round.</summary>
    public static MemberChoice InTurn(Role role) =>
        run => Task.FromResult(run.Cluster.Of(role)[run.Round.Number % run.Cluster.Of(role).Count]);
}
