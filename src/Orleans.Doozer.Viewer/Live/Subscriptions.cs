using System.Text.Json;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>The subscriptions of one page. The receiving loop changes them, and the sending loop reads them.</summary>
internal sealed class Subscriptions(ServingNode serving, Principal? token, TimeProvider time)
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
    public ErrorFrame? Apply(PageMessage message)
    {
        var refusal = message.Type switch
        {
            "tree" => ApplyTree(message),
            "watch" => ApplyWatch(message),
            "unwatch" => ApplyUnwatch(message),
            "feeds" => ApplyFeeds(message),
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

    private static ErrorFrame Error(string? id, string code, string message) => new("error", id, code, message);

    private ErrorFrame? ApplyTree(PageMessage message)
    {
        var directories = message.Directories ?? [];
        if (directories.Length > DirectoriesMax)
        {
            return Error(null, "limit", $"at most {DirectoriesMax} directories may be open");
        }

        if (Array.Find(directories, directory => !DoozerPath.IsValid(directory, serving.Options.MaxPathLength)) is { } bad)
        {
            return Error(null, "badPath", DoozerPath.Describe(bad)!);
        }

        lock (_lock)
        {
            // Without a start revision, the subscription resumes from the position of the previous one.
            var next = message.From is { } from ? new Revision(Math.Max(from, 1)) : _tree?.Cursor.Next ?? NextRevision;
            var cursor = new HistoryCursor(serving, new(Glob.Everything, ignoresCase: false), token, next, time);
            _tree = directories.Length == 0 ? null : new TreeSource(serving, cursor, directories, token, message.Values == true);
        }

        return null;
    }

    private ErrorFrame? ApplyWatch(PageMessage message)
    {
        if (message.Id is not { Length: > 0 and <= IdMax } id)
        {
            return Error(null, "badRequest", $"a watch needs an id of at most {IdMax} characters");
        }

        if (message.Mode is not ("all" or "latest" or null))
        {
            return Error(id, "badRequest", "the mode must be all or latest");
        }

        PathSearch search;
        try
        {
            search = PathSearch.Parse(message.Glob, message.IgnoreCase, message.Text);
        }
        catch (ViewerException refusal)
        {
            return Error(id, refusal.Code, refusal.Message);
        }

        lock (_lock)
        {
            if (_watches.Count >= WatchesMax && !_watches.ContainsKey(id))
            {
                return Error(id, "limit", $"a connection can have at most {WatchesMax} watches");
            }

            var next = message.From is { } from ? new Revision(Math.Max(from, 1)) : NextRevision;
            var cursor = new HistoryCursor(serving, search, token, next, time);
            _watches[id] = new WatchSource(serving, cursor, id, isLatestOnly: message.Mode == "latest");
        }

        return null;
    }

    private ErrorFrame? ApplyUnwatch(PageMessage message)
    {
        lock (_lock)
        {
            _watches.Remove(message.Id ?? "");
        }

        return null;
    }

    private ErrorFrame? ApplyFeeds(PageMessage message)
    {
        var names = message.On ?? [];
        if (Array.Exists(names, name => FeedAccess.KindOf(name) == FeedKinds.None))
        {
            return Error(null, "badRequest", "the feeds must be cluster, locks, paxos or series");
        }

        string[] denied = token is null ? [] : [.. names.Except(FeedAccess.NamesFor(token))];
        lock (_lock)
        {
            _feeds = names.Except(denied).Aggregate(FeedKinds.None, (feeds, name) => feeds | FeedAccess.KindOf(name));
        }

        return denied.Length == 0
            ? null
            : Error(null, "token", $"the access token may not read the files behind these feeds: {string.Join(", ", denied)}");
    }

    private Revision NextRevision => serving.Store.Current.Revision.Next;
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
