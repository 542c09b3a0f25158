using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>Checks flow control with a stalled second connection, and elections on links that need seconds for a batch.</summary>
internal sealed class LinkTrials(World world, DeterministicRandom random)
{
    private const long StepUs = 100_000;
    private const int LargeValueBytes = 15_000;
    private const long SmallMessageBytes = 12_000;

    private Links Links => world.Network.Links;

    /// <summary>Runs one of the trials, sometimes while a voter is down, and stops the writer.</summary>
    public void Run(BulkWriter bulk)
    {
        Await(30_000_000, "liveness", "a leader is elected", () => FindLeader() is not null);
        var leader = FindLeader()!;
        var followers = leader.Replica!.Voters!.Voters.Select(voter => world.Find(voter)!).Where(node => node != leader).ToList();
        if (random.Chance(500))
        {
            followers[1].Crash();
        }

        if (random.Chance(500))
        {
            StallSecondConnection(leader, followers[0]);
            bulk.Stopped = true;
        }
        else
        {
            bulk.Stopped = true;
            WriteOverSlowLinks();
        }

        followers[1].Restart();
    }

    private void StallSecondConnection(SimNode leader, SimNode follower)
    {
        // The peer's window is half of the whole. As much again may be overtaken, with a margin, and so may three pages.
        var options = world.Options;
        var budget = options.WindowBytes + (3 * BulkWriter.MaxBatchBytes(options)) + (3 * options.FetchBytes) + SmallMessageBytes;
        world.Trace.Add("stall", leader.Index, follower.Index);
        Links.StallSecond(leader.Index, follower.Index);
        var endUs = world.Queue.NowUs + (2_000 * StallDetector.TimeoutMs);
        while (world.Queue.NowUs < endUs && Links.StalledAt(leader.Index, follower.Index) is { } bytes)
        {
            SimFailure.Require(
                bytes <= budget, "stalled queue", $"node {leader.Index} queued {bytes} bytes, but its budget is {budget}");
            world.Queue.RunUntil(world.Queue.NowUs + StepUs);
        }

        // Two followers exchange no messages, so their connection is harmless.
        SimFailure.Require(
            Links.StalledAt(leader.Index, follower.Index) is null || FindLeader() != leader,
            "stalled connection", $"node {leader.Index} still sends on its stalled connection to node {follower.Index}");
        Links.CloseSecond(leader.Index, follower.Index);
    }

    private void WriteOverSlowLinks()
    {
        world.Queue.RunUntil(world.Queue.NowUs + 2_000_000);
        var transferMs = random.Between(1_000, 10_000);
        world.Trace.Add("slow links", 0, detail: transferMs);
        foreach (var node in world.Nodes)
        {
            for (var other = 0; other < node.Index; other++)
            {
                Links.Limit(node.Index, other, LargeValueBytes * 1000L / transferMs);
            }
        }

        // The large write is not retried, so the bound need not allow for copies of it.
        FindLeader()?.Propose(CommandCodec.Encode(Write("/bulk/large", LargeValueBytes)), _ => { });
        world.Queue.RunUntil(world.Queue.NowUs + StepUs);
        var isWritten = false;
        _ = new Call(world, random, Write("/bulk/small", 1), long.MaxValue / 2, _ => isWritten = true);
        Await(20_000_000 + (20_000 * transferMs), "election convergence", "a write follows the large one", () => isWritten);
        Links.RestoreAll();
    }

    private Command Write(string path, int bytes) => new(
        new RequestId(random.Guid(), 1, world.Checker.Applied.Value), WriteKind.Set, path,
        Encoding.UTF8.GetBytes(new string('x', bytes)), Revision.Clobber);

    private SimNode? FindLeader() => world.Nodes.Find(node => node.Replica is { IsLeading: true });

    private void Await(long boundUs, string check, string what, Func<bool> holds)
    {
        var endUs = world.Queue.NowUs + boundUs;
        while (!holds())
        {
            SimFailure.Require(world.Queue.NowUs < endUs, check, $"timed out after {boundUs / 1_000_000} s waiting until {what}");
            world.Queue.RunUntil(world.Queue.NowUs + StepUs);
        }
    }
}
