namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Writes a file to the second store before each fault, if there is one. Every node must keep all of them.</summary>
internal sealed class SecondStore : Workload
{
    /// <summary>Gets how long a call is repeated. With zero, the first attempt must succeed.</summary>
    public TimeSpan Patience { get; init; } = TestTimes.Hang;

    public override async Task BeginRoundAsync()
    {
        using var client = Cluster.Connect(Cluster.Storage[0], store: NodePlan.SecondStore);
        await Run.UntilAsync(
            async () => (await client.SetAsync($"/{Run.Round.Number}", "kept")).Outcome == Outcome.Ok,
            "the second store accepts a write", Patience);
    }

    public override async Task<string> FinishAsync()
    {
        foreach (var node in Cluster.Storage)
        {
            using var client = Cluster.Connect(node, store: NodePlan.SecondStore);
            await Run.UntilAsync(async () => await client.GetAsync("/0") is not null, $"{node} reads the second store", Patience);
            foreach (var path in Run.Rounds.Select(round => $"/{round.Number}"))
            {
                Require.That(await client.GetAsync(path) is { Value: "kept" }, $"{node} lost {path} of the second store");
            }
        }

        return "the second store kept its files";
    }

    protected override bool Prepare() => Cluster.Hosts.HasFlag(Hosts.SecondStore);
}
