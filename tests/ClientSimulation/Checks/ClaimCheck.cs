using Orleans.Doozer.Grains;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Each claim starts one attempt of a run, and a run is never taken over from a healthy process.</summary>
internal sealed class ClaimCheck(World world)
{
    private readonly Dictionary<string, Attempt> _attempts = [];
    private readonly Dictionary<string, JobTurn?> _turns = [];
    private readonly Dictionary<AppProcess, int> _claims = [];
    private AppProcess? _claimant;
    private int _conflicts;

    public int Total => _claims.Values.Sum();

    /// <summary>Counts the claims that the store rejects because another process was first.</summary>
    public void Answered(WriteRequest request, WriteReply reply)
    {
        if (reply.Error == DoozerErrorCode.RevisionMismatch
            && request.Transaction.Then.Any(write => write.Kind != WriteKind.Delete && JobFiles.Find(write.Path) is (_, false)))
        {
            world.Count("conflicting claims");
            _conflicts++;
        }
    }

    public void Changed(DoozerEvent change)
    {
        if (change.Kind != DoozerEventKind.Set || JobFiles.Find(change.Path) is not var (name, isState))
        {
            return;
        }

        if (!isState)
        {
            // The claim's transaction writes the job's state next.
            var owner = LockFile.Parse(change.Value.Span).Owner;
            _claimant = world.Processes.Find(process => process.Machine.Name == owner);
            return;
        }

        var state = JobState.Parse(change.Value.Span)!;
        var (before, after) = (_turns.GetValueOrDefault(name), state.Turn);
        _turns[name] = after;
        if (after is null)
        {
            return;
        }

        var retried = state.Last?.Turn.First == after.First ? state.Last.Turn : null;
        var expected = before ?? retried ?? after with { Attempt = 0 };
        if (_claimant is { } claimant)
        {
            _claimant = null;
            expected = expected with { Attempt = expected.Attempt + 1 };
            Claimed(name, expected, claimant, isTakeover: before?.Attempt > 0);
        }

        if (after != expected)
        {
            Fail($"job {name} has the run {after} instead of {expected}");
        }
    }

    public void VerifyBalance(int leastRuns, int mostRuns, int mostConflicts)
    {
        foreach (var process in world.Processes)
        {
            var runs = _claims.GetValueOrDefault(process);
            if (runs < leastRuns || runs > mostRuns)
            {
                Fail($"{process.Machine.Name} had {runs} of {Total} runs instead of {leastRuns} to {mostRuns}");
            }
        }

        if (_conflicts > mostConflicts)
        {
            Fail($"{_conflicts} claims conflicted in {Total} runs; the limit is {mostConflicts}");
        }
    }

    private void Claimed(string name, JobTurn turn, AppProcess claimant, bool isTakeover)
    {
        if (isTakeover)
        {
            world.Count("job takeovers");
            var (process, began) = _attempts[name];
            if (!process.IsStopping && process.Machine.LastFault < began && world.LastClusterFault < began)
            {
                Fail($"job {name}: the run due at {turn.Due:s} was taken over from {process.Machine.Name}, which is healthy");
            }
        }

        _attempts[name] = new(claimant, world.Now);
        _claims[claimant] = _claims.GetValueOrDefault(claimant) + 1;
    }

    private void Fail(string violation) => world.Fail(nameof(ClaimCheck), violation);

    private sealed record Attempt(AppProcess Process, TimeSpan Began);
}
