using System.Buffers.Binary;
using System.ComponentModel;
using System.IO.Hashing;
using System.Runtime.CompilerServices;
using Orleans.Doozer.Consensus;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// The store as a function of its log: batches in, in order of slots; outcomes, views and history out. The same batches give the
/// same results on every node, also when it starts in the middle from a snapshot.
/// </summary>
/// <remarks>One thread applies, captures and forgets. <see cref="Current"/> and <see cref="History"/> may be read by any
/// thread.</remarks>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class StateMachine
{
    private readonly RequestTable _requests;
    private readonly AuthorTable _authors;
    private readonly SlotLog _slots;
    private readonly Defragmenter _defragmenter;
    private readonly XxHash3 _hasher = new();
    private readonly List<(HistoryRecord Record, StoreView View)> _changes = [];
    private long _edits;

    /// <summary>An empty store before its first slot.</summary>
    public StateMachine(StateMachineOptions options)
        : this(options, StoreView.Empty, 0, 0, new RequestTable(options.Requests), [])
    {
    }

    private StateMachine(
        StateMachineOptions options,
        StoreView view,
        long timeMs,
        ulong chainHash,
        RequestTable requests,
        IEnumerable<KeyValuePair<string, StoredFile>> leased)
    {
        // The table is copied, because other state machines may start from the same view.
        _authors = new(view.Authors);
        view = view.With(_authors);
        TimeMs = timeMs;
        Invariant.Require(options.History > 0, "a store must keep at least one revision");
        Options = options;
        _defragmenter = new(options);
        _requests = requests;
        ChainHash = chainHash;
        History = new(view, options);
        SnapshotCandidate = view.Position;
        _slots = new(StateNow, options);
        Checksums.Add(Applied, Checksum);
        Leases.AddRange(leased);
        foreach (var (path, file) in Coordination.Directories.SelectMany(view.WalkFiles))
        {
            CountCoordination(path, MemoryCost.OfCoordination(path, file));
        }

        foreach (var (path, file) in view.WalkFiles(OrleansFiles.Streams))
        {
            CountStreamFile(path, file, 1);
        }
    }

    /// <summary>The store's time after <see cref="Applied"/>, in milliseconds since 1970; 0 when no batch had one yet.</summary>
    public long TimeMs { get; private set; }

    /// <summary>The last slot that was applied.</summary>
    public Slot Applied => _slots.Last;

    /// <summary>The state after <see cref="Applied"/>.</summary>
    public StoreView Current => History.Current;

    /// <summary>The last revisions.</summary>
    public History History { get; }

    /// <summary>A hash over all slots and batches so far. Nodes that applied the same log have the same; a different one at the
    /// same slot means that the log was not the same.</summary>
    public ulong ChainHash { get; private set; }

    /// <summary>Gets the checksum of the files, versions and remembered requests. Only the applying thread may read it.</summary>
    public ulong Checksum => Current.FileChecksum + Current.Versions.Table.Index.Checksum + _requests.Window.Checksum;

    /// <summary>Gets the values of <see cref="Checksum"/> that nodes compare.</summary>
    public RecentChecksums Checksums { get; } = new();

    /// <summary>The slot of the snapshot that this began with, or of the last <see cref="ForgetBelow"/>.</summary>
    public Slot BaseSlot => _slots.First;

    /// <summary>
    /// Gets the slot for the next base snapshot: the newest retained state that is followed by at least
    /// <see cref="StateMachineOptions.History"/> revisions or more than <see cref="StateMachineOptions.HistoryBytes"/>. A
    /// restart replays the log after it, and so recovers the whole history. It also advances to the next retained state when it
    /// is more than <see cref="StateMachineOptions.LogSlots"/> behind. It is <see cref="BaseSlot"/> if no state qualifies yet.
    /// </summary>
    public Slot SnapshotCandidate { get; private set; }

    /// <summary>Gets the estimated memory of the files, versions and remembered requests. Any thread may read it.</summary>
    public long MemoryBytes =>
        Current.MemoryBytes + Current.VersionBytes + _defragmenter.OverheadBytes(Current) + RequestBytes;

    /// <summary>Gets the part of <see cref="MemoryBytes"/> for remembered requests, which no delete frees.</summary>
    public long RequestBytes => (long)_requests.Window.Count * MemoryCost.RequestBytes;

    /// <summary>Gets the size of the paths and values of streams. Any thread may read it.</summary>
    public long StreamBytes { get; private set; }

    /// <summary>
    /// Gets the estimated memory of those files, which exceeds their part of a snapshot. Any thread may read it.
    /// </summary>
    public long StreamMemoryBytes { get; private set; }

    /// <summary>Gets the part of <see cref="StreamBytes"/> for delayed batches. Any thread may read it.</summary>
    public long DelayedBytes { get; private set; }

    /// <summary>Gets the part of <see cref="StreamMemoryBytes"/> for delayed batches. Any thread may read it.</summary>
    public long DelayedMemoryBytes { get; private set; }

    /// <summary>Gets the estimated size of a snapshot of the current state. Any thread may read it.</summary>
    public long SnapshotBytes => SnapshotCodec.EstimateSize(Current, _requests.Window.Count);

    /// <summary>Gets the estimated size of a snapshot of <see cref="SnapshotCandidate"/>.</summary>
    internal long CandidateSnapshotBytes => _slots[SnapshotCandidate].SnapshotBytes;

    /// <summary>Gets the estimated size of the base snapshot and the log after it.</summary>
    internal long JournalBytes =>
        _slots.FirstSnapshotBytes + LogRetention.SizeOf(Applied - BaseSlot, History.LogBytes - BaseLogBytes);

    /// <summary>Gets the estimated memory of leases, locks, jobs, services and tokens. Any thread may read it.</summary>
    internal long CoordinationBytes { get; private set; }

    /// <summary>Gets the estimated memory of the applications' membership tables. Any thread may read it.</summary>
    internal long MembershipBytes { get; private set; }

    /// <summary>Gets the size of all commands since the state was loaded. Only the applying thread may read it.</summary>
    public long LogBytes => History.LogBytes;

    /// <summary>
    /// Gets the oldest revision whose values a read, a watch or a snapshot can need. Only the applying thread may read it.
    /// </summary>
    public Revision OldestState => new(Math.Min(History.Oldest.Value - 1, _slots.OldestRevision.Value));

    /// <summary>The limits.</summary>
    public StateMachineOptions Options { get; }

    /// <summary>Gets whether a client has written since the store was created. Only the applying thread may read it.</summary>
    internal bool HasClientWrites => _requests.Window.Count > 0;

    /// <summary>Gets the size of the log up to <see cref="BaseSlot"/>. Only differences are meaningful.</summary>
    internal long BaseLogBytes => _slots.FirstBytes;

    /// <summary>Gets the leases as of <see cref="Applied"/>. Only the applying thread may read them.</summary>
    internal LeaseTable Leases { get; } = new();

    /// <summary>
    /// Gets the current edit number of the tree (<see cref="NameMap"/>). Once the numbers are exhausted it is 0, and every
    /// change copies.
    /// </summary>
    private uint Edit => _edits <= uint.MaxValue ? (uint)_edits : 0;

    private SlotState StateNow => new(Current, TimeMs, _authors.Names, ChainHash, _requests.Window, History.LogBytes);

    /// <summary>Restores a state machine from a snapshot.</summary>
    public static StateMachine Restore(StoreSnapshot snapshot, StateMachineOptions options) =>
        new(
            options,
            snapshot.View,
            snapshot.TimeMs,
            snapshot.ChainHash,
            new(snapshot.RequestLimit, snapshot.Requests, snapshot.Forgotten),
            snapshot.Leased);

    /// <summary>Creates a store that begins with the effects of some commands, one revision for each. Its first slot is the
    /// position of <paramref name="files"/>, or 0; requests from before that slot count as forgotten.</summary>
    /// <param name="commands">The commands.</param>
    /// <param name="options">The limits.</param>
    /// <param name="files">The initial files, which may have a deadline but no lease, or null for none.</param>
    /// <param name="timeMs">The wall clock, in milliseconds since 1970; 0 for none.</param>
    /// <exception cref="InvariantViolationException">A command is refused.</exception>
    public static StateMachine CreateGenesis(
        IReadOnlyList<Command> commands, StateMachineOptions options, StoreView? files = null, long timeMs = 0)
    {
        files ??= StoreView.Empty;
        var requests = new RequestTable(options.Requests, [], forgotten: files.Position);
        var expiring = files.WalkFiles().Where(found => !found.File.IsPersistent)
            .Select(found => KeyValuePair.Create(found.Path, found.File));
        var machine = new StateMachine(options, files, 0, 0, requests, expiring);
        var encoded = new List<byte[]>();
        foreach (var command in commands)
        {
            encoded.Add(CommandCodec.Encode(command));
        }

        foreach (var outcome in machine.ApplyCommands(files.Position, BatchCodec.Encode(encoded, timeMs)))
        {
            Invariant.Require(outcome.Error == DoozerErrorCode.None, $"a bootstrap command failed: {outcome.Error}");
        }

        machine._slots.Replace(machine.StateNow);
        return machine;
    }

    /// <summary>
    /// Applies the batch of the next slot. <paramref name="commands"/> are its commands, if the caller has already decoded
    /// them.
    /// </summary>
    /// <returns>One outcome for each command.</returns>
    /// <exception cref="InvariantViolationException">It is not the next slot, or its batch cannot be read; nothing was
    /// changed.</exception>
    public IReadOnlyList<CommandOutcome> Apply(Slot slot, ReadOnlyMemory<byte> batch, Command[]? commands = null)
    {
        if (slot != Applied.Next)
        {
            throw new InvariantViolationException($"slot {slot} cannot be applied after slot {Applied}");
        }

        var outcomes = ApplyCommands(slot, batch, commands);
        _slots.Add(StateNow);
        AdvanceCandidate();
        return outcomes;
    }

    /// <summary>
    /// Captures the exact state after <see cref="SnapshotCandidate"/>, <see cref="Applied"/> or another slot whose state is
    /// still retained. Nothing is copied, and the result is immutable, so another thread may encode it.
    /// </summary>
    /// <exception cref="InvariantViolationException">The state after that slot is not kept.</exception>
    public CapturedState CaptureAt(Slot slot)
    {
        var state = _slots[slot];
        return new(state.View, state.TimeMs, state.Authors, state.ChainHash, state.Requests, _requests.Limit);
    }

    /// <summary>
    /// Returns the first slot from <paramref name="lowest"/> on that can become <see cref="BaseSlot"/>. If it is after
    /// <see cref="SnapshotCandidate"/>, a restart from its snapshot recovers only a part of the history.
    /// </summary>
    internal Slot RetainStateFrom(Slot lowest) => _slots.RetainFrom(Slot.Max(lowest, SnapshotCandidate));

    /// <summary>How many revisions of the log a base snapshot of <see cref="SnapshotCandidate"/> would free.</summary>
    public long RevisionsToFree =>
        _slots[SnapshotCandidate].View.Revision.Value - _slots.FirstRevision.Value;

    /// <summary>Gets how many bytes of the log a base snapshot of <see cref="SnapshotCandidate"/> would free.</summary>
    public long BytesToFree => _slots[SnapshotCandidate].LogBytes - _slots.FirstBytes;

    /// <summary>
    /// Discards what only snapshots before <paramref name="slot"/> would need, once that slot's snapshot is durable.
    /// <see cref="BaseSlot"/> becomes the newest slot up to it whose state is retained.
    /// </summary>
    public void ForgetBelow(Slot slot)
    {
        if (slot > Applied)
        {
            throw new InvariantViolationException($"slot {slot} cannot be discarded: the last applied slot is {Applied}");
        }

        _slots.ForgetBefore(slot);
        SnapshotCandidate = Slot.Max(SnapshotCandidate, BaseSlot);
    }

    /// <summary>Drops the history up to a revision, and keeps later snapshots from needing a state before it.</summary>
    internal void ForgetHistory(Revision through)
    {
        History.Publish(Current, through);
        if (_slots[SnapshotCandidate].View.Revision < through)
        {
            SnapshotCandidate = RetainStateFrom(Applied);
        }
    }

    /// <summary>
    /// Releases the states before <see cref="SnapshotCandidate"/>, so they can no longer be captured. An old state keeps alive
    /// every value replaced since, and a restart needs only the log after <see cref="BaseSlot"/>.
    /// </summary>
    /// <param name="except">A slot whose state stays, because its snapshot is being saved.</param>
    public void ReleaseOldStates(Slot? except = null) => _slots.Release(SnapshotCandidate, except);

    /// <summary>
    /// Gets the result of a request that was applied and is still remembered. Only the applying thread may call it.
    /// </summary>
    public bool TryGetOutcome(Grains.RequestId id, out CommandOutcome outcome) =>
        _requests.TryFind(new(id.Client, id.Sequence), out outcome);

    /// <summary>Determines whether a view is a state of this instance, rather than of one that it has replaced.</summary>
    public bool Owns(StoreView view) => view.Authors == _authors;

    [MethodImpl(Compilation.HotInReplay)]
    private CommandOutcome[] ApplyCommands(Slot slot, ReadOnlyMemory<byte> batch, Command[]? commands = null)
    {
        // All are decoded before the first is applied: a slot is applied as a whole or not at all.
        var encoded = BatchCodec.Decode(batch, Options.Format);
        commands ??= [.. encoded.Select(command => CommandCodec.Decode(command, Options.Format))];

        TimeMs = StampClock.Next(TimeMs, BatchCodec.TimeOf(batch.Span));
        BeginEdit();
        var view = Current;
        var outcomes = new CommandOutcome[commands.Length];
        for (var i = 0; i < commands.Length; i++)
        {
            History.CountBytes(encoded[i].Length);
            outcomes[i] = ApplyOnce(commands[i], slot, ref view);
        }

        view = _defragmenter.Step(view, view.Revision.Value - Current.Revision.Value, Edit);
        if (view.Position != slot)
        {
            view = view.MoveTo(slot);
            History.MoveHead(view);
        }

        ChainHash = Chain(slot, batch.Span);
        History.Publish(view);
        Checksums.Add(slot, Checksum);
        return outcomes;
    }

    [MethodImpl(Compilation.HotInReplay)]
    private CommandOutcome ApplyOnce(Command command, Slot slot, ref StoreView view)
    {
        if (command.Request is not { } id)
        {
            return Apply(command, slot, ref view) with { TimeMs = TimeMs };
        }

        var key = new RequestKey(id.Client, id.Sequence);
        if (_requests.TryFind(key, out var answer))
        {
            return answer with { Duplicate = true };
        }

        if (_requests.MayBeForgotten(id))
        {
            return new(DoozerErrorCode.OutcomeUnknown, view.Revision, Duplicate: false) { TimeMs = TimeMs };
        }

        var outcome = Apply(command, slot, ref view) with { TimeMs = TimeMs };
        _requests.Remember(new(key, slot, outcome));
        return outcome;
    }

    [MethodImpl(Compilation.HotInReplay)]
    private CommandOutcome Apply(Command command, Slot slot, ref StoreView view)
    {
        var transaction = command.Transaction;
        var holds = CommandRules.AllHold(view, transaction.If);
        var writes = holds ? transaction.Then : transaction.Else;

        // A transaction is atomic, so the original tree must stay unchanged until its last write is validated.
        var edit = writes is [var only] && !IsLeaseDelete(only, out _) && !ControlRules.IsVoterSlot(only.Path) ? Edit : 0;
        var after = view;
        var stamp = new Stamp(TimeMs, writes.Length > 0 ? _authors.GetOrAssignId(command.Author, view.Revision.Next) : 0);
        _changes.Clear();
        foreach (var write in writes)
        {
            if (IsLeaseDelete(write, out var lease))
            {
                foreach (var path in BoundTo(lease))
                {
                    _ = Change(new(WriteKind.Delete, path), slot, edit, command, stamp, ref after);
                }
            }

            var error = Change(write, slot, edit, command, stamp, ref after);
            if (error != DoozerErrorCode.None)
            {
                return new(error, view.Revision, Duplicate: false);
            }
        }

        if (!command.IsLegacy && ControlRules.LeavesNoVoter(writes, view, after))
        {
            return new(DoozerErrorCode.VoteNeeded, view.Revision, Duplicate: false);
        }

        foreach (var (change, state) in _changes)
        {
            Leases.Apply(change);
            var replaced = MemoryCost.OfCoordination(change.Path, change.Previous);
            CountCoordination(change.Path, MemoryCost.OfCoordination(change.Path, change.File) - replaced);
            CountStreamFile(change.Path, change.Previous, -1);
            CountStreamFile(change.Path, change.File, 1);
            _authors.Replace(change.Path, change.Previous, change.File);
            if (History.Add(change, state, isContinued: change.Revision < after.Revision))
            {
                BeginEdit();
            }
        }

        view = after;
        return new(holds ? DoozerErrorCode.None : DoozerErrorCode.RevisionMismatch, view.Revision, Duplicate: false);
    }

    [MethodImpl(Compilation.HotInReplay)]
    private DoozerErrorCode Change(DoozerWrite write, Slot slot, uint edit, Command command, Stamp stamp, ref StoreView view)
    {
        var error = CommandRules.Evaluate(view, write, slot, Leases, command, stamp, out var change);
        if (change is not null)
        {
            view = change.ApplyTo(view, edit);
            if (VersionUpdate.Of(change, command.Author, view) is { } update)
            {
                view = view.With(view.Versions.Apply(update));
            }

            _changes.Add((change, view));
        }

        return error;
    }

    private static bool IsLeaseDelete(DoozerWrite write, out LeaseId lease)
    {
        lease = LeaseId.None;
        return write.Kind == WriteKind.Delete && LeaseId.TryParsePath(write.Path, out lease);
    }

    /// <summary>
    /// Returns the files to delete with a lease, in byte order, allowing for those that the same transaction attached or
    /// detached.
    /// </summary>
    private SortedSet<string> BoundTo(LeaseId lease)
    {
        var files = new SortedSet<string>(Leases.Find(lease)?.Files ?? [], StringComparer.Ordinal);
        foreach (var (change, _) in _changes)
        {
            _ = change.File.Lease == lease ? files.Add(change.Path) : files.Remove(change.Path);
        }

        return files;
    }

    /// <summary>Starts a new edit, so that later changes do not modify earlier states.</summary>
    private void BeginEdit() => _edits++;

    private ulong Chain(Slot slot, ReadOnlySpan<byte> batch)
    {
        Span<byte> head = stackalloc byte[16];
        BinaryPrimitives.WriteUInt64LittleEndian(head, ChainHash);
        BinaryPrimitives.WriteInt64LittleEndian(head[8..], slot.Value);
        _hasher.Reset();
        _hasher.Append(head);
        _hasher.Append(batch);
        return _hasher.GetCurrentHashAsUInt64();
    }

    private void AdvanceCandidate()
    {
        var head = Current.Revision.Value;
        while (_slots.TryFindRetainedAfter(SnapshotCandidate, out var next)
            && (head - next.View.Revision.Value >= Options.History
                || Options.ExceedsHistoryBytes(
                    head - next.View.Revision.Value,
                    History.LogBytes - next.LogBytes,
                    Current.Versions.Updates - next.View.Versions.Updates)
                || Applied - SnapshotCandidate > Options.LogSlots))
        {
            SnapshotCandidate = next.View.Position;
        }
    }

    private void CountStreamFile(string path, StoredFile file, int change)
    {
        if (!file.Exists || !DoozerPath.IsAtOrBelow(path, OrleansFiles.Streams))
        {
            return;
        }

        var bytes = change * (path.Length + file.Length);
        var memoryBytes = change * MemoryCost.OfFile(path, file);
        StreamBytes += bytes;
        StreamMemoryBytes += memoryBytes;
        if (DelayedBatches.TakesRoom(path))
        {
            DelayedBytes += bytes;
            DelayedMemoryBytes += memoryBytes;
        }
    }

    private void CountCoordination(string path, long bytes)
    {
        if (Coordination.IsMembership(path))
        {
            MembershipBytes += bytes;
        }
        else
        {
            CoordinationBytes += bytes;
        }
    }
}
