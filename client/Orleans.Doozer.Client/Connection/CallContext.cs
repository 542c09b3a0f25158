using System.Diagnostics;

namespace Orleans.Doozer;

/// <summary>A caller's <see cref="RequestContext"/> and trace. Requests with equal contexts can share a grain call.</summary>
internal sealed class CallContext(KeyValuePair<string, object>[] entries, Activity? activity, bool isUntraced)
{
    private readonly KeyValuePair<string, object>[] _entries = entries;
    private readonly Activity? _activity = activity;
    private readonly bool _isUntraced = isUntraced;

    /// <summary>Captures the current context, or returns null if it is empty.</summary>
    public static CallContext? Capture()
    {
        // ASP.NET Core starts an activity for every request. If it is not sampled, it must not prevent batching.
        var activity = Activity.Current is { Recorded: true } recorded ? recorded : null;

        // Each stream handler has another batch, which would keep their requests from sharing a call.
        var entries = RequestContext.Entries.Where(static entry => entry.Key != StreamFiles.HandledBatchKey).ToArray();
        var isUntraced = UntracedCallFilter.HidesRequests;
        return entries.Length == 0 && activity is null && !isUntraced ? null : new(entries, activity, isUntraced);
    }

    /// <summary>Adds this context to the current execution context.</summary>
    public void Restore()
    {
        Activity.Current = _activity;
        if (_isUntraced)
        {
            BackgroundWork.Enter();
        }

        foreach (var (key, value) in _entries)
        {
            RequestContext.Set(key, value);
        }
    }

    public override bool Equals(object? obj) => obj is CallContext other
        && _activity == other._activity
        && _isUntraced == other._isUntraced
        && _entries.Length == other._entries.Length
        && _entries.Zip(other._entries).All(pair => IsSame(pair.First, pair.Second));

    public override int GetHashCode() => _entries.Aggregate(
        HashCode.Combine(_activity), (hash, entry) => HashCode.Combine(hash, entry.Value as string));

    // An application's own Equals may ignore fields that a call filter reads, so only simple values are compared by content.
    private static bool IsSame(KeyValuePair<string, object> left, KeyValuePair<string, object> right) => left.Key == right.Key
        && (ReferenceEquals(left.Value, right.Value)
            || (left.Value is string or Guid or int or long or bool or Enum && left.Value.Equals(right.Value)));
}
