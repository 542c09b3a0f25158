using Orleans.Doozer.Consensus;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Simulation;

/// <summary>
/// Makes the commits of three concurrent writes take longer than a call, so that each write is retried. A retry must be answered
/// together with its first attempt, or immediately if that is applied. Otherwise, every attempt would time out on a slow disk.
/// </summary>
internal sealed class SlowCommitTrial(World world, DeterministicRandom random, SimNode leader)
{
    private const int Writers = 3;
    private const long CallTimeoutUs = 3_000_000;
    private const long StepUs = 500_000;
    private const long RecoveryUs = 20_000_000;
    private readonly Ballot _ballot = leader.Replica!.Ballot;
    private readonly List<SimNode> _followers = world.Nodes.FindAll(node => node.IsUp && node != leader);

    private bool IsEstablished => leader.Replica is { IsLeading: true } replica && replica.Ballot == _ballot;

    public void Run()
    {
        // A host that gates all replies makes those to heartbeats wait for its disk too, so its leader would resign.
        if (world.Options.GateAllReplies || !IsEstablished)
        {
            return;
        }

        world.Trace.Add("slow commit", leader.Index);
        world.Holders.AreWritesStalled = true;
        var since = world.Checker.Applied.Value;
        var requests = Enumerable.Range(0, Writers).Select(_ => new RequestId(random.Guid(), 1, since)).ToList();
        RetryPending(requests);
        RetryApplied(requests);
        world.Holders.AreWritesStalled = false;
    }

    private void RetryPending(List<RequestId> requests)
    {
        _followers.ForEach(node => node.Disk.Hang());
        var attempts = requests.ConvertAll(request => Send(request, isRetry: false));
        Pass(CallTimeoutUs);
        var pending = attempts.FindAll(attempt => attempt.AnsweredUs is null);
        var retries = pending.ConvertAll(attempt => Send(attempt.Request, isRetry: true));
        Pass(StepUs);
        _followers.ForEach(node => node.Disk.Resume());

        var endUs = world.Queue.NowUs + RecoveryUs;
        while (pending.Exists(attempt => attempt.AnsweredUs is null))
        {
            SimFailure.Require(world.Queue.NowUs < endUs, "liveness", $"node {leader.Index} did not answer after a stall");
            Pass(StepUs);
        }

        foreach (var (first, retry) in pending.Zip(retries))
        {
            SimFailure.Require(
                retry.AnsweredUs <= Math.Max(first.AnsweredUs!.Value, retry.SentUs + StepUs),
                "slow commit", $"node {leader.Index} did not answer a retry together with its first attempt");
        }
    }

    private void RetryApplied(List<RequestId> requests)
    {
        _followers.ForEach(node => node.Disk.Hang());
        var applied = requests.FindAll(request => leader.Replica?.Machine?.TryGetOutcome(request, out _) == true);
        var retries = applied.ConvertAll(request => Send(request, isRetry: true));
        Pass(StepUs);

        // A small table may have forgotten the request before the retry arrived.
        var unanswered = retries.FindAll(retry => retry.AnsweredUs is null);
        SimFailure.Require(
            !unanswered.Exists(retry => leader.Replica?.Machine?.TryGetOutcome(retry.Request, out _) == true),
            "slow commit", $"node {leader.Index} did not answer the retry of an applied request");
        _followers.ForEach(node => node.Disk.Resume());
        Pass(StepUs);
    }

    private Attempt Send(RequestId request, bool isRetry)
    {
        var attempt = new Attempt(request, world.Queue.NowUs);
        var write = new Command(request, WriteKind.Set, "/slow", default, Revision.Clobber);
        if (isRetry && world.InjectedBug == InjectedBug.RetryNeedsOwnCommit)
        {
            var nop = new Command(null, WriteKind.Nop, "/", default, default);
            leader.Run(() => leader.Propose(CommandCodec.Encode(nop), _ => world.Queue.After(1_000, () => leader.Run(Propose))));
        }
        else
        {
            leader.Run(Propose);
        }

        return attempt;

        void Propose() => leader.Propose(CommandCodec.Encode(write), completion => Answer(attempt, completion));
    }

    private void Answer(Attempt attempt, CommandCompletion completion)
    {
        attempt.AnsweredUs = world.Queue.NowUs;
        if (completion.Status == CommandStatus.Applied)
        {
            world.Checker.Completed(attempt.Request, completion.Outcome, completion.Slot, floor: 0);
        }
    }

    private void Pass(long durationUs) => world.Queue.RunUntil(world.Queue.NowUs + durationUs);

    private sealed record Attempt(RequestId Request, long SentUs)
    {
        public long? AnsweredUs { get; set; }
    }
}
