using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Live;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>Names the feeds, and the files that each one reveals. An access token gets a feed if it may read them all.</summary>
internal static class FeedAccess
{
    private static readonly Glob ControlFiles = Glob.Parse($"{ControlPaths.Root}/**");

    private static readonly (string Name, FeedKinds Kind, Glob[] Reveals)[] Feeds =
    [
        ("cluster", FeedKinds.Cluster, [ControlFiles]),
        ("locks", FeedKinds.Locks, [ControlFiles, Below(LockFile.Locks), Below(LockFile.Semaphores), Below(LockFile.Leaders)]),
        ("paxos", FeedKinds.Paxos, [ControlFiles]),
        ("series", FeedKinds.Series, []),
    ];

    /// <summary>Returns the feed with a name, or <see cref="FeedKinds.None"/>.</summary>
    public static FeedKinds KindOf(string? name) => Array.Find(Feeds, feed => feed.Name == name).Kind;

    public static IEnumerable<string> NamesFor(Principal token) =>
        Feeds.Select(static feed => feed.Name).Where(name => Authorize(token, name) is null);

    /// <summary>Returns why a token may not read a feed, or null if it may or if the caller has no token.</summary>
    public static Denial? Authorize(Principal? token, string name) => Feeds.Single(feed => feed.Name == name).Reveals
        .Select(files => token?.AuthorizeRead(files))
        .FirstOrDefault(static denial => denial is not null);

    private static Glob Below(string directory) => Glob.Parse($"{directory}/**");
}
