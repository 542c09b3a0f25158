using Doozer.Cli.Locks;
using Orleans.Doozer;

namespace Doozer.Cli.Jobs;

/// <summary>Reads and writes the files of jobs.</summary>
internal sealed class JobStore(IDoozer doozer)
{
    /// <summary>Reads a job's state and claim at the current revision.</summary>
    internal async Task<JobEntry> ReadAsync(string name, CancellationToken cancellationToken)
    {
        Revision revision = await doozer.RevisionAsync(default, cancellationToken);
        DoozerEntry? state = await doozer.GetAsync(JobFiles.StateOf(name), DoozerRead.At(revision), cancellationToken);
        DoozerEntry? claim = await doozer.GetAsync(JobFiles.ClaimOf(name), DoozerRead.At(revision), cancellationToken);
        string? owner = claim is null ? null : LockList.Split(claim).Owner;
        JobState? parsed = JobState.Parse(state is null ? [] : state.Value.Span);
        return new JobEntry(parsed, state?.Revision ?? Revision.Missing, owner, revision);
    }

    internal static ExitException NotFound(string name) =>
        new($"there is no job {name}; 'doozer jobs' lists them", ExitCode.NoFile);

    /// <summary>
    /// Replaces a job's state with the result of <paramref name="change"/>, or deletes it if that is null. A change that
    /// completes the current run also deletes its claim.
    /// </summary>
    /// <exception cref="OutcomeUnknownException">The call was canceled during the write.</exception>
    internal async Task ChangeAsync(
        string name, Func<JobEntry, JobState, DateTimeOffset, JobState?> change, CancellationToken cancellationToken)
    {
        DateTimeOffset now = await doozer.GetTimeAsync(cancellationToken);
        while (true)
        {
            JobEntry job = await ReadAsync(name, cancellationToken);
            if (job.State is not { } state)
            {
                throw NotFound(Uri.UnescapeDataString(name));
            }

            cancellationToken.ThrowIfCancellationRequested();
            try
            {
                JobState? changed = change(job, state, now);
                if (changed == state)
                {
                    return;
                }

                TransactionBuilder transaction = Save(name, job.Revision, changed);
                if (job.Owner is not null && JobControl.CompletesRun(state, changed))
                {
                    transaction = transaction.Delete(JobFiles.ClaimOf(name));
                }

                if ((await transaction.CommitAsync(cancellationToken)).Succeeded)
                {
                    return;
                }
            }
            catch (OperationCanceledException)
            {
                throw new OutcomeUnknownException("interrupted before the response arrived");
            }
        }
    }

    /// <summary>Writes a job's state if its file still has the given revision.</summary>
    internal async Task<bool> TrySaveAsync(string name, Revision revision, JobState state, CancellationToken cancellationToken) =>
        (await Save(name, revision, state).CommitAsync(cancellationToken)).Succeeded;

    private TransactionBuilder Save(string name, Revision revision, JobState? state)
    {
        string path = JobFiles.StateOf(name);
        TransactionBuilder unchanged = doozer.If(path).IsAt(revision);
        return state is null ? unchanged.Delete(path) : unchanged.Set(path, state.Format());
    }
}

/// <summary>The stored data of a job.</summary>
/// <param name="State">The state; null if it is missing or cannot be parsed.</param>
/// <param name="Revision">The revision of the state file; 0 if it is missing.</param>
/// <param name="Owner">The process that is running the job; null if it is not running.</param>
/// <param name="Seen">The store's revision at the time of the read.</param>
internal sealed record JobEntry(JobState? State, Revision Revision, string? Owner, Revision Seen);
