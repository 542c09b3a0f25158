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

    public static IEnumerable<string> NamesFor(Principal token) => Feeds
        .Where(feed => feed.Reveals.All(files => token.AuthorizeRead(files) is null))
        .Select(static feed => feed.Name);

    private static Glob Below(string directory) => Glob.Parse($"{directory}/**");
}
