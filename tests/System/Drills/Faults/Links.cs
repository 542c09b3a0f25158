namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Lists directions of the network, as <see cref="NetworkLab"/> takes them.</summary>
internal static class Links
{
    public static (int From, int To)[] Into(this DrillCluster cluster, Member member) =>
        cluster.Directions(cluster.All.Except([member]), [member]);

    public static (int From, int To)[] OutOf(this DrillCluster cluster, Member member) =>
        cluster.Directions([member], cluster.All.Except([member]));

    public static (int From, int To)[] Around(this DrillCluster cluster, Member member) =>
        [.. cluster.Into(member), .. cluster.OutOf(member)];

    public static (int From, int To)[] Between(this DrillCluster cluster, IEnumerable<Member> some, IEnumerable<Member> others) =>
        [.. cluster.Directions(some, others), .. cluster.Directions(others, some)];

    private static (int, int)[] Directions(this DrillCluster cluster, IEnumerable<Member> from, IEnumerable<Member> to) =>
        [.. from.SelectMany(_ => to, (sender, receiver) => (cluster.All.IndexOf(sender), cluster.All.IndexOf(receiver)))];
}
