using System.Runtime.CompilerServices;
using Doozer.Cli.Verbs;
using Orleans.Doozer;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Sessions;

/// <summary>
/// The store as .NET clients see it, over a session: so locks, leases and jobs are theirs. A session also speaks with nodes that do not know the client's own verbs.
/// </summary>
/// <remarks>What is held here ends with it: all of that is bound to its lease.</remarks>
internal sealed class SessionStore : ILockStore, IAsyncDisposable
{
    private readonly Session session;
    private readonly CliConsole console;
    private readonly TimeSpan leaseTime;
    private readonly string owner;
    private readonly string use;
    private readonly LockQueue locks;
    private readonly CancellationTokenSource refused = new();
    private Task begun = Task.CompletedTask;
    private Lease? lease;
    private Task? deleting;
    private long prolonged;

    /// <param name="session">The way to the store.</param>
    /// <param name="console">The clock, and who is told when the lease cannot be ended.</param>
    /// <param name="leaseTime">For how long what is held here outlives this process.</param>
    /// <param name="owner">Whose it is, for people.</param>
    /// <param name="use">What it is for, for a node that is too old.</param>
    internal SessionStore(Session session, CliConsole console, TimeSpan leaseTime, string owner, string use)
    {
        (this.session, this.console, this.leaseTime, this.owner, this.use) = (session, console, leaseTime, owner, use);
        locks = new LockQueue(this, new SharedLease(TakeLeaseAsync, Farewell = new(console.Time)), owner, console.Time);
    }

    /// <inheritdoc/>
    public string Store => "default";

    /// <inheritdoc/>
    public TimeSpan AnswerPatience => TimeSpan.FromSeconds(1);

    /// <inheritdoc/>
    public Farewell Farewell { get; }

    /// <summary>Told when the lease is there that locks are bound to.</summary>
    internal Action LeaseTaken { get; init; } = () => { };

    /// <summary>Cancelled when the cluster has nothing more to do with this program, which then no longer sees who has a lock.</summary>
    internal CancellationToken Refused => refused.Token;

    /// <summary>Why that is so.</summary>
    internal string? Refusal { get; private set; }

    /// <summary>Whether the lease has most of its time left: what is lost all the same, others may have already.</summary>
    internal bool HasTimeLeft => console.Time.GetElapsedTime(prolonged) < leaseTime / 2;

    /// <inheritdoc/>
    public async Task<DoozerEntry?> GetAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        // What is read after a watch has begun must not be older than that.
        await begun.WaitAsync(cancellationToken);
        Response file = await ReadAsync(DoozerVerb.Get, path, read, cancellationToken);
        return file.Rev > 0 ? new DoozerEntry(path, file.Value.Memory, new(file.Rev)) : null;
    }

    /// <inheritdoc/>
    public async Task<DoozerStat> StatAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        Response found = await ReadAsync(DoozerVerb.Stat, path, read, cancellationToken);
        return new DoozerStat(new(found.Rev), found.Len);
    }

    /// <inheritdoc/>
    public async Task<IReadOnlyList<string>> ListAsync(string path, DoozerRead read = default, CancellationToken cancellationToken = default)
    {
        long revision = (await RevisionAsync(read, cancellationToken)).Value;
        var names = new List<string>();
        while (await CallAsync(() => session.GetDirectoryEntryAsync(path, revision, names.Count, cancellationToken)) is { } name)
        {
            names.Add(name);
        }

        return names;
    }

    /// <inheritdoc/>
    public async Task<(IReadOnlyList<string> Names, Revision Revision)> ListBeforeAsync(
        string path, string name, int limit, Revision from, CancellationToken cancellationToken)
    {
        Revision revision = await RevisionAsync(DoozerRead.AtLeast(from), cancellationToken);
        (int least, int most) = (0, (await StatAsync(path, DoozerRead.At(revision), cancellationToken)).Length);
        while (least < most)
        {
            int middle = (least + most) / 2;
            (least, most) = string.CompareOrdinal(await NameAsync(middle), name) < 0 ? (middle + 1, most) : (least, middle);
        }

        var names = new List<string>();
        while (names.Count < Math.Min(limit, least))
        {
            names.Add(await NameAsync(least - names.Count - 1));
        }

        return (names, revision);

        async Task<string> NameAsync(int place) => await CallAsync(() => session.GetDirectoryEntryAsync(path, revision.Value, place, cancellationToken)) ?? "~";
    }

    /// <inheritdoc/>
    public async IAsyncEnumerable<DoozerEntry> WalkAsync(
        string glob, DoozerRead read = default, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        long revision = (await RevisionAsync(read, cancellationToken)).Value;
        foreach (Response file in await CallAsync(() => FileList.ReadAsync(session.AskAsync, glob, revision, cancellationToken)))
        {
            yield return new DoozerEntry(file.Path, file.Value.Memory, new(file.Rev));
        }
    }

    /// <inheritdoc/>
    public async Task<Revision> RevisionAsync(DoozerRead read = default, CancellationToken cancellationToken = default) => read.Consistency switch
    {
        ReadConsistency.At => read.Revision,
        _ => Revision.Max(read.Revision, new(await CallAsync(() => session.GetRevisionAsync(cancellationToken)))),
    };

    /// <inheritdoc/>
    public Task<Revision> SetAsync(string path, ReadOnlyMemory<byte> value, Revision expected, CancellationToken cancellationToken = default) =>
        WriteAsync(new(WriteKind.Set, path, value), expected, cancellationToken);

    /// <inheritdoc/>
    public Task<Revision> CreateAsync(string path, ReadOnlyMemory<byte> value, CancellationToken cancellationToken = default) =>
        SetAsync(path, value, Revision.Missing, cancellationToken);

    /// <inheritdoc/>
    public Task<Revision> DeleteAsync(string path, Revision expected, CancellationToken cancellationToken = default)
    {
        Task<Revision> deleted = WriteAsync(new(WriteKind.Delete, path), expected, cancellationToken);
        deleting = deleted;
        return deleted;
    }

    /// <inheritdoc/>
    public async Task<Revision> NopAsync(CancellationToken cancellationToken = default) =>
        new((await CallAsync(() => session.WriteAsync(new Request { Verb = DoozerVerb.Nop }, cancellationToken))).Rev);

    /// <inheritdoc/>
    public async Task<TransactionResult> CommitAsync(DoozerTransaction transaction, IReadOnlyList<string>? read = null, CancellationToken cancellationToken = default)
    {
        TransactionCall call = TcpMessages.ToCall(new WriteRequest(default, transaction, read is null ? null : [.. read]));
        TransactionAnswer answer = await CallAsync(() => session.CommitAsync(call, transaction.Then is [var only] ? only.Path : null, cancellationToken, use));
        DoozerFound[] found = [.. call.Reads.Zip(answer.Found, static (path, what) => new DoozerFound(path, new(new(what.Rev), what.Len), what.Value.Memory))];
        return new(answer.Succeeded, new(answer.Revision), found) { Time = StoreTime.FromMs(answer.TimeMs) };
    }

    /// <inheritdoc/>
    public async Task<IDoozerLock> AcquireLockAsync(LockTarget target, CancellationToken cancellationToken = default) =>
        (await TryAcquireLockAsync(target, Timeout.InfiniteTimeSpan, cancellationToken))!;

    /// <inheritdoc/>
    public Task<IDoozerLock?> TryAcquireLockAsync(LockTarget target, TimeSpan timeout, CancellationToken cancellationToken = default) =>
        locks.AcquireAsync(target, timeout, cancellationToken);

    /// <inheritdoc/>
    public DoozerUnavailableException Unanswered(LockTarget target) => new(CommandLine.CommandTree.Late);

    /// <inheritdoc/>
    public async Task<IDoozerLease> TakeLeaseAsync(TimeSpan time, CancellationToken cancellationToken = default) =>
        await Lease.TakeAsync(this, time, owner, console.Time, cancellationToken);

    /// <inheritdoc/>
    public async Task<IReadOnlyList<TimeSpan?>> AskLeasesAsync(IReadOnlyList<LeaseId> leases, bool prolong, CancellationToken cancellationToken = default)
    {
        long sent = console.Time.GetTimestamp();
        IReadOnlyList<int> left = await CallAsync(() => session.AskLeasesAsync(leases.Select(each => each.Value), prolong, cancellationToken));
        prolonged = prolong ? sent : prolonged;
        return [.. left.Select(time => time < 0 ? (TimeSpan?)null : TimeSpan.FromMilliseconds(time))];
    }

    /// <inheritdoc/>
    public async Task<DoozerEvent> WaitAsync(string glob, Revision from, CancellationToken cancellationToken = default)
    {
        while (true)
        {
            try
            {
                ChangeRecord change = await CallAsync(() => ChangeRecord.NextAsync(session, glob, from.Value, cancellationToken));
                bool isDeleted = (change.Flags & DoozerFlag.Delete) != 0;
                return new(isDeleted ? DoozerEventKind.Delete : DoozerEventKind.Set, change.Path, change.Body.Memory, new(change.Revision), null);
            }
            catch (DoozerTooLateException) when (!glob.AsSpan().ContainsAny('*', '?'))
            {
                // The connection broke after a wait longer than the history. Of one file it is enough to know what is there now.
                Revision now = await RevisionAsync(default, cancellationToken);
                DoozerEntry? file = await GetAsync(glob, DoozerRead.At(now), cancellationToken);
                if (file is null || file.Revision >= from)
                {
                    return new(file is null ? DoozerEventKind.Delete : DoozerEventKind.Set, glob, file?.Value ?? default, file?.Revision ?? now, null);
                }

                from = now.Next;
            }
        }
    }

    /// <inheritdoc/>
    public IAsyncEnumerable<DoozerEvent> WatchAsync(string glob, Revision? from = null, CancellationToken cancellationToken = default)
    {
        Task<Revision> start = from is { } revision ? Task.FromResult(revision) : BeginAsync();
        begun = from is null ? ((Task)start).ContinueWith(static _ => { }, TaskScheduler.Default) : begun;
        return ReadAsync(cancellationToken);

        async Task<Revision> BeginAsync() => (await RevisionAsync(default, cancellationToken)).Next;

        async IAsyncEnumerable<DoozerEvent> ReadAsync([EnumeratorCancellation] CancellationToken stop)
        {
            for (Revision next = await start; ;)
            {
                DoozerEvent change = await WaitAsync(glob, next, stop);
                next = change.Revision.Next;
                yield return change;
            }
        }
    }

    /// <summary>Ends the lease, and with it all that is held.</summary>
    public async ValueTask DisposeAsync()
    {
        if (lease is not null)
        {
            bool wasLost = lease.Lost.IsCancellationRequested;
            await lease.DisposeAsync();
            if (!wasLost && deleting is not { IsCompleted: true })
            {
                console.WriteError($"doozer: the cluster does not answer; the lock expires within {leaseTime.TotalSeconds:0.#} s");
            }
        }

        refused.Dispose();
    }

    private async Task<Lease> TakeLeaseAsync()
    {
        prolonged = console.Time.GetTimestamp();
        lease = await Lease.TakeAsync(this, leaseTime, owner, console.Time, CancellationToken.None);
        LeaseTaken();
        return lease;
    }

    private async Task<Revision> WriteAsync(DoozerWrite write, Revision expected, CancellationToken cancellationToken)
    {
        TransactionResult result = await CommitAsync(DoozerTransaction.OfOne(write, expected, CompareKind.At), null, cancellationToken);
        return result.Succeeded ? result.Revision : throw DoozerException.From(DoozerErrorCode.RevisionMismatch, null);
    }

    private Task<Response> ReadAsync(int verb, string path, DoozerRead read, CancellationToken cancellationToken) => CallAsync(async () =>
    {
        var request = new Request { Verb = verb, Path = path };
        if (read.Consistency is ReadConsistency.At or ReadConsistency.AtLeast)
        {
            request.Rev = (await RevisionAsync(read, cancellationToken)).Value;
        }

        return await session.ReadAsync(request, cancellationToken);
    });

    /// <summary>Gives a session's errors their codes. Their sentences stay.</summary>
    private async Task<T> CallAsync<T>(Func<Task<T>> call)
    {
        try
        {
            return await call();
        }
        catch (OutcomeUnknownException exception)
        {
            throw new DoozerOutcomeUnknownException(exception.Message, exception);
        }
        catch (CommandException exception) when (exception.IsFinal)
        {
            Refusal ??= exception.Message;
            await refused.CancelAsync();
            throw new DoozerException(DoozerErrorCode.AccessDenied, exception.Message);
        }
        catch (CommandException exception)
        {
            throw DoozerException.From(exception is ServerErrorException refusal ? (DoozerErrorCode)refusal.Reason : DoozerErrorCode.Unavailable, exception.Message);
        }
    }
}
