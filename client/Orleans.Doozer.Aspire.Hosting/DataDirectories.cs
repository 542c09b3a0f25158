using System.Globalization;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Aspire.Hosting;

/// <summary>
/// Finds the persistent data of nodes, in <c>RESOURCE/NUMBER</c>. Earlier versions named each directory after its node's port.
/// Those stay in place, because a node may still be using them, and the file <c>RESOURCE.adopted</c> lists them in node order.
/// </summary>
internal static partial class DataDirectories
{
    private const string Extension = ".adopted";
    private const string NodeLockFile = "lock";
    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);
    private static readonly Lock Gate = new();

    /// <summary>Returns the directory of a node. <paramref name="clusters"/> are all clusters of the application host.</summary>
    public static string Find(DoozerResource cluster, int index, IEnumerable<DoozerResource> clusters)
    {
        var root = cluster.DataDirectory!;
        lock (Gate)
        {
            if (Directory.Exists(root))
            {
                Adopt(root, [.. clusters.Where(other => other.DataDirectory == root && IsNew(other))]);
            }

            if (File.Exists(ListOf(cluster)) && File.ReadLines(ListOf(cluster)).ElementAtOrDefault(index) is { Length: > 0 } name)
            {
                return Path.Combine(root, name);
            }

            return Path.Combine(root, cluster.Name, $"{index + 1}");
        }
    }

    /// <summary>
    /// Waits until no node uses a directory, because the nodes of the previous run exit after their application host. If the wait
    /// times out, the new node starts and reports the conflict.
    /// </summary>
    public static async Task WaitUntilFreeAsync(string directory, ILogger logger, CancellationToken cancellationToken)
    {
        if (!IsInUse(directory))
        {
            return;
        }

        LogWaiting(logger, directory);
        for (var waited = TimeSpan.Zero; waited < MaxWait && IsInUse(directory); waited += PollInterval)
        {
            await Task.Delay(PollInterval, cancellationToken).ConfigureAwait(false);
        }
    }

    private static void Adopt(string root, List<DoozerResource> clusters)
    {
        var adopted = Directory.GetFiles(root, $"*{Extension}").SelectMany(File.ReadLines);
        var unowned = new SortedSet<int>();
        foreach (var name in Directory.GetDirectories(root).Select(Path.GetFileName).Except(adopted))
        {
            if (int.TryParse(name, NumberStyles.None, CultureInfo.InvariantCulture, out var port)
                && File.Exists(Path.Combine(root, name, NodeLockFile)))
            {
                unowned.Add(port);
            }
        }

        var previousPorts = MatchPorts(clusters, unowned);
        foreach (var cluster in clusters.Where(cluster => cluster.Ports.Exists(previousPorts.ContainsKey)))
        {
            var lines = cluster.Ports.Select(port => previousPorts.GetValueOrDefault(port, "") + Environment.NewLine);
            DurableFile.Write(ListOf(cluster), string.Concat(lines), isPrivate: false);
        }
    }

    /// <summary>Maps the current port of each node that has a directory to the name of that directory.</summary>
    private static Dictionary<int, string> MatchPorts(List<DoozerResource> clusters, SortedSet<int> directories)
    {
        var chosen = clusters.Where(cluster => cluster.FirstPort is not null).SelectMany(cluster => cluster.Ports).ToList();
        var automatic = clusters.SelectMany(cluster => cluster.Ports).Except(chosen).Order().ToList();
        var matches = chosen.Intersect(directories).ToDictionary(port => port, port => $"{port}");

        // A resource that was added since would take another's directories, and the nodes of both would share one cluster.
        var candidates = clusters.FindAll(cluster => cluster.FirstPort is null);
        var available = directories.Except(chosen).ToList();
        if (candidates.Count > 1 && available.Count > 0 && available.Count < automatic.Count)
        {
            throw new InvalidOperationException(
                $"Cannot tell which of the resources {string.Join(", ", candidates.Select(cluster => cluster.Name))} owns the "
                + $"directories {string.Join(", ", available)} in {candidates[0].DataDirectory}. List them there in the file "
                + $"RESOURCE{Extension}, one on each line, or run once with only the resources that created them.");
        }

        // Free ports are assigned in ascending order, so the nodes keep their order when the ports change.
        var previous = directories.IsSupersetOf(automatic) ? automatic : available;
        foreach (var (port, directory) in automatic.Zip(previous))
        {
            matches[port] = $"{directory}";
        }

        return matches;
    }

    private static bool IsNew(DoozerResource cluster) =>
        !File.Exists(ListOf(cluster)) && !Directory.Exists(Path.Combine(cluster.DataDirectory!, cluster.Name));

    private static string ListOf(DoozerResource cluster) => Path.Combine(cluster.DataDirectory!, cluster.Name + Extension);

    private static bool IsInUse(string directory)
    {
        var path = Path.Combine(directory, NodeLockFile);
        try
        {
            File.Open(path, FileMode.Open, FileAccess.Read, FileShare.None).Dispose();
            return false;
        }
        catch (IOException)
        {
            return File.Exists(path);
        }
    }

    [LoggerMessage(1, LogLevel.Information, "Waiting until the node of an earlier run releases {Directory}.")]
    private static partial void LogWaiting(ILogger logger, string directory);
}
