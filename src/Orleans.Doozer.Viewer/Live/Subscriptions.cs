using System.Text.Json;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>The subscriptions of one page. The receiving loop changes them, and the sending loop reads them.</summary>
internal sealed class Subscriptions(ServingNode serving, TimeProvider time)
{
    private const int DirectoriesMax = 500;
    private const int WatchesMax = 8;
    private const int IdMax = 32;
    private readonly Lock _lock = new();
    private readonly SortedDictionary<string, WatchSource> _watches = new(StringComparer.Ordinal);
    private TreeSource? _tree;
    private FeedKinds _feeds;
    private TaskCompletionSource _changed = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Gets a task that completes at the next change of the subscriptions.</summary>
    public Task Changed => Volatile.Read(ref _changed).Task;

    public FeedKinds Feeds
    {
        get
        {
            lock (_lock)
            {
                return _feeds;
            }
        }
    }

    /// <summary>Gets the current tree and watch subscriptions.</summary>
    public IReadOnlyList<ISource> Sources
    {
        get
        {
            lock (_lock)
            {
                return _tree is null ? [.. _watches.Values] : [_tree, .. _watches.Values];
            }
        }
    }

    /// <summary>Applies a message from the page.</summary>
    /// <returns>The error frame to send, or null if the message was accepted.</returns>
    /// <exception cref="JsonException">The message type is unknown.</exception>
    public ErrorFrame? Take(PageMessage message)
    {
        var refusal = message.Type switch
        {
            "tree" => TakeTree(message),
            "watch" => TakeWatch(message),
            "unwatch" => TakeUnwatch(message),
            "feeds" => TakeFeeds(message),
            _ => throw new JsonException("the type must be tree, watch, unwatch or feeds"),
        };
        Interlocked.Exchange(ref _changed, new(TaskCreationOptions.RunContinuationsAsynchronously)).TrySetResult();
        return refusal;
    }

    /// <summary>Removes a failed subscription, unless the page has already replaced it.</summary>
    public void Remove(ISource source)
    {
        lock (_lock)
        {
            if (ReferenceEquals(_tree, source))
            {
                _tree = null;
            }
            else if (source.Id is { } id && _watches.TryGetValue(id, out var watch) && ReferenceEquals(watch, source))
            {
                _watches.Remove(id);
            }
        }
    }

    private static ErrorFrame Refuse(string? id, string code, string message) => new("error", id, code, message);

    private ErrorFrame? TakeTree(PageMessage message)
    {
        var directories = message.Directories ?? [];
        if (directories.Length > DirectoriesMax)
        {
            return Refuse(null, "limit", $"at most {DirectoriesMax} directories may be open");
        }

        if (Array.Find(directories, directory => !DoozerPath.IsValid(directory, serving.Options.MaxPathLength)) is { } bad)
        {
            return Refuse(null, "badPath", DoozerPath.Describe(bad)!);
        }

        lock (_lock)
        {
            // Without a start revision, the subscription resumes from the position of the previous one.
            var next = message.From is { } from ? new Revision(Math.Max(from, 1)) : _tree?.Cursor.Next ?? Now;
            _tree = directories.Length == 0
                ? null
                : new TreeSource(serving, new HistoryCursor(serving, Glob.Everything.Pattern, next, time), directories);
        }

        return null;
    }

    private ErrorFrame? TakeWatch(PageMessage message)
    {
        if (message.Id is not { Length: > 0 and <= IdMax } id)
        {
            return Refuse(null, "badRequest", $"a watch needs an id of at most {IdMax} characters");
        }

        if (message.Mode is not ("all" or "latest" or null))
        {
            return Refuse(id, "badRequest", "the mode must be all or latest");
        }

        if (!Glob.TryParse(message.Glob, out var glob))
        {
            return Refuse(
                id,
                "badPath",
                "invalid glob; use a path in which ? matches one character, * any characters except /, and ** any characters");
        }

        lock (_lock)
        {
            if (_watches.Count >= WatchesMax && !_watches.ContainsKey(id))
            {
                return Refuse(id, "limit", $"a connection can have at most {WatchesMax} watches");
            }

            var next = message.From is { } from ? new Revision(Math.Max(from, 1)) : Now;
            _watches[id] = new WatchSource(
                serving, new HistoryCursor(serving, glob.Pattern, next, time), id, isLatestOnly: message.Mode == "latest");
        }

        return null;
    }

    private ErrorFrame? TakeUnwatch(PageMessage message)
    {
        lock (_lock)
        {
            _watches.Remove(message.Id ?? "");
        }

        return null;
    }

    private ErrorFrame? TakeFeeds(PageMessage message)
    {
        var feeds = FeedKinds.None;
        foreach (var name in message.On ?? [])
        {
            FeedKinds? kind = name switch
            {
                "cluster" => FeedKinds.Cluster,
                "locks" => FeedKinds.Locks,
                "paxos" => FeedKinds.Paxos,
                "series" => FeedKinds.Series,
                _ => null,
            };
            if (kind is null)
            {
                return Refuse(null, "badRequest", "the feeds must be cluster, locks, paxos or series");
            }

            feeds |= kind.Value;
        }

        lock (_lock)
        {
            _feeds = feeds;
        }

        return null;
    }

    private Revision Now => serving.Store.Current.Revision.Next;
}

/// <summary>The feeds, which are sent periodically.</summary>
[Flags]
internal enum FeedKinds
{
    None = 0,
    Cluster = 1,
    Paxos = 2,
    Series = 4,
    Locks = 8,
}
