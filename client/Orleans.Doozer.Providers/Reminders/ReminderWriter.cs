namespace Orleans.Doozer;

/// <summary>Writes reminders. Concurrent registrations share one transaction, and with it one request and one command.</summary>
internal sealed class ReminderWriter
{
    // An access token's later writes wait until its rate has paid for the whole transaction.
    private const int MaxReminders = 32;
    private const int MaxBytes = 64 * 1024;
    private readonly IDoozer _doozer;
    private readonly ReminderFiles _files;
    private readonly RequestBatcher<Registration> _batcher;

    public ReminderWriter(IDoozer doozer, ReminderFiles files, TimeProvider time)
    {
        _doozer = doozer;
        _files = files;
        _batcher = new(MaxReminders, MaxBytes, static one => one.Path.Length + one.Value.Length, WriteByContext, time);
    }

    /// <summary>Writes a reminder, and returns the revision of its file.</summary>
    public Task<Revision> WriteAsync(ReminderEntry reminder)
    {
        var path = _files.Of(reminder.GrainId, reminder.ReminderName);
        var registration = new Registration(path, ReminderFiles.Format(reminder));
        _batcher.Add(registration);
        return registration.Task;
    }

    /// <summary>Determines whether the cause may be a single reminder, or a limit that only their sum exceeds.</summary>
    private static bool MaySucceedAlone(DoozerException exception) =>
        !exception.IsThrottled && exception.Code is not (DoozerErrorCode.Unavailable or DoozerErrorCode.OutcomeUnknown);

    /// <summary>Writes one transaction for each context, so that call filters and traces see each caller's own.</summary>
    private void WriteByContext(List<Registration> batch)
    {
        foreach (var group in batch.GroupBy(static one => one.Context))
        {
            _ = WriteAsync([.. group]);
        }
    }

    private async Task WriteAsync(List<Registration> group)
    {
        // An async method does not leak its changes of the context to its caller.
        if (group[0].Caller is { } caller)
        {
            ExecutionContext.Restore(caller);
        }
        else
        {
            // The caller has suppressed the flow of its context, but the others in its group need their entries.
            group[0].Context?.Restore();
        }

        Revision last;
        try
        {
            last = await CommitAsync(group).ConfigureAwait(false);
        }
        catch (DoozerException exception) when (group.Count > 1 && MaySucceedAlone(exception))
        {
            group.ForEach(one => _ = WriteAsync([one]));
            return;
        }
        catch (Exception exception)
        {
            _batcher.Complete(group.Count);
            group.ForEach(one => one.SetException(exception));
            return;
        }

        _batcher.Complete(group.Count);

        // Each write of a transaction has its own revision.
        var first = last.Value - group.Count + 1;
        for (var i = 0; i < group.Count; i++)
        {
            group[i].SetResult(new(first + i));
        }
    }

    /// <summary>Writes the reminders, and returns the revision of the last.</summary>
    private async Task<Revision> CommitAsync(List<Registration> group)
    {
        var transaction = _doozer.Transaction();
        foreach (var one in group)
        {
            transaction.Set(one.Path, one.Value);
        }

        var written = await transaction.CommitAsync().ConfigureAwait(false);
        return written.Revision;
    }

    private sealed class Registration(string path, byte[] value)
        : TaskCompletionSource<Revision>(TaskCreationOptions.RunContinuationsAsynchronously)
    {
        public string Path => path;

        public byte[] Value => value;

        public CallContext? Context { get; } = CallContext.Capture();

        /// <summary>Gets the caller's whole context, which also has the decision not to sample its trace.</summary>
        public ExecutionContext? Caller { get; } = ExecutionContext.Capture();
    }
}
