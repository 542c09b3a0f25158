namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>A write that was acknowledged, or that a watch received.</summary>
internal readonly record struct FileChange(long Revision, string? Value);

/// <summary>What one watch of a <see cref="WatchLoad"/> has received.</summary>
internal sealed class WatchHistory(long from)
{
    public List<FileChange> Changes { get; } = [];

    /// <summary>Gets the watch's failure, or null if it still runs or its process has exited.</summary>
    public DrillEvent? Failure { get; private set; }

    /// <summary>Gets the revision after the last change.</summary>
    public long Next => Changes is [.., var last] ? last.Revision + 1 : from;

    /// <summary>Splits the events of a load into its successive watches.</summary>
    public static List<WatchHistory> Split(IEnumerable<DrillEvent> events)
    {
        List<WatchHistory> watches = [];
        foreach (var happened in events)
        {
            switch (happened.Kind)
            {
                case DrillEventKind.WatchBegan:
                    watches.Add(new(happened.Numbers[0]));
                    break;
                case DrillEventKind.Watched:
                    watches[^1].Changes.Add(new(happened.Numbers[0], happened.Value));
                    break;
                case DrillEventKind.WatchEnded:
                    watches[^1].Failure = happened;
                    break;
            }
        }

        return watches;
    }

    /// <summary>Returns null if the watch has each write between its start and its last change, once and in order.</summary>
    public string? FindViolation(IEnumerable<FileChange> writes)
    {
        var previous = from - 1;
        foreach (var change in Changes)
        {
            if (change.Revision <= previous)
            {
                return $"received revision {change.Revision} after {previous}";
            }

            previous = change.Revision;
        }

        var due = writes.Where(write => write.Revision >= from && write.Revision < Next).ToList();
        var missed = due.Except(Changes).ToList();
        return missed is [] ? null : $"missed {missed.Count} of {due.Count} writes, such as {missed[0]}";
    }
}
