using Xunit.Abstractions;

namespace Orleans.Doozer.SystemTests.Application;

/// <summary>Checks the client's guarantees from outside the application while nodes fail.</summary>
[Collection(ClusterTests.Name)]
public sealed class PromiseTests(SharedCluster shared, ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Lease = TimeSpan.FromSeconds(4);

    // These limits cover an election and a reconnect, and additionally a lease expiry.
    private static readonly TimeSpan SoonAfterAFailure = Deadline.Of(5);
    private static readonly TimeSpan SoonAfterADeath = Lease + SoonAfterAFailure;
    private readonly List<InstanceProcess> _instances = [];
    private int _price;

    private IEnumerable<InstanceProcess> Living => _instances.Where(instance => instance.Killed is null);

    public void Dispose() => _instances.ForEach(instance => instance.Dispose());

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Application_EachNodeKilledInTurnThenAllAtOnce_KeepsEveryGuarantee()
    {
        var cluster = await shared.StartAsync();
        await using var doozer = DoozerClient.Connect(cluster.Uri);
        await SetPriceAsync(doozer);
        _instances.AddRange(Enumerable.Range(0, 3).Select(index => new InstanceProcess(cluster.Uri, Lease, isTcp: index == 1)));
        await RequireAllWellAsync("at the start", Deadline.Of(30));

        foreach (var node in cluster.Nodes)
        {
            await node.KillAsync();
            await SetPriceAsync(doozer);
            await RequireAllWellAsync($"without the node at {node.Address}", SoonAfterAFailure);
            await cluster.StartNodesAsync();
        }

        await (await FindLeaderAsync()).KillAsync();
        await RequireAllWellAsync("after the death of the leading process", SoonAfterADeath);

        // Without the nodes, the leader's lease soon expires, and no process leads.
        var leader = await FindLeaderAsync();
        await Task.WhenAll(cluster.Nodes.Select(node => node.KillAsync()));
        var changing = SetPriceAsync(doozer);
        await leader.KillAsync();
        _instances.Add(new InstanceProcess(cluster.Uri, Lease, isTcp: true));
        await cluster.StartNodesAsync();
        await changing;
        await RequireAllWellAsync("after the restart of all nodes", SoonAfterADeath);

        RequireOneAtATime("lead");
        RequireOneAtATime("lock");
        Assert.All(_instances, instance => Assert.DoesNotContain(instance.Lines.SkipWhile(line => line.What != "find" || FoundNothing(line)), FoundNothing));
    }

    private Task<Revision> SetPriceAsync(DoozerClient doozer) => doozer.SetAsync($"{Instance.Directory}/{Instance.Setting}", $"{++_price}", Revision.Clobber);

    private async Task<InstanceProcess> FindLeaderAsync()
    {
        List<InstanceProcess> leaders = [];
        await Wait.UntilAsync(() => Task.FromResult((leaders = [.. Living.Where(Leads)]).Count > 0), "a process leads", SoonAfterAFailure);
        return Assert.Single(leaders);
    }

    /// <summary>
    /// Checks that one process leads, all see the latest price and exactly the live processes, and the lock keeps changing
    /// holders.
    /// </summary>
    private async Task RequireAllWellAsync(string when, TimeSpan timeout)
    {
        var living = string.Join(' ', Living.Select(instance => instance.Address).Order(StringComparer.Ordinal));
        var held = Turns("lock").Count;
        var took = await Task.WhenAll(
            UntilAsync(() => Living.All(instance => instance.Last("set") == $"{_price}"), "each process has the latest price"),
            UntilAsync(() => Living.All(instance => instance.Last("find") == living), "each process discovers the live endpoints"),
            UntilAsync(() => Living.Count(Leads) == 1, "one process leads"),
            UntilAsync(() => Turns("lock").Count > held + 3, "the lock changes holders"));
        output.WriteLine($"{when}: settings after {took[0]:s\\.ff} s, discovery {took[1]:s\\.ff} s, leader {took[2]:s\\.ff} s, lock {took[3]:s\\.ff} s");

        Task<TimeSpan> UntilAsync(Func<bool> holds, string expected) => Wait.UntilAsync(() => Task.FromResult(holds()), $"{expected} {when}", timeout);
    }

    private static bool FoundNothing(InstanceProcess.Line line) => line.Value.StartsWith("nothing", StringComparison.Ordinal);

    private static bool Leads(InstanceProcess instance) => instance.Lines.LastOrDefault(line => line.What is "lead" or "-lead")?.What == "lead";

    private void RequireOneAtATime(string what)
    {
        var turns = Turns(what);
        output.WriteLine($"{turns.Count} times {what}");
        Assert.All(turns.Zip(turns.Skip(1)), pair => Assert.True(pair.First.Until <= pair.Second.Since, $"two processes held '{what}' at once: {pair}"));
    }

    /// <summary>Returns the holding intervals, ordered by fencing token.</summary>
    private List<(long Token, long Since, long Until)> Turns(string what) => [.. _instances.SelectMany(instance =>
    {
        var lines = instance.Lines;
        return lines.Where(line => line.What == what).Select(line => (
            long.Parse(line.Value, System.Globalization.CultureInfo.InvariantCulture),
            line.Time,
            lines.FirstOrDefault(end => end.What == $"-{what}" && end.Value == line.Value)?.Time ?? instance.Killed ?? long.MaxValue));
    }).Order()];
}
