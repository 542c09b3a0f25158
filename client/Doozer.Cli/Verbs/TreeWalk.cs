using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>A file or a directory.</summary>
internal sealed record TreeEntry(string Path, bool IsDirectory);

/// <summary>
/// Lists directories at a fixed revision. A page of names does not mark the directories among them, so the files are found with
/// a glob. If that is not possible, or the values that it also transfers are large, each name takes a STAT.
/// </summary>
internal sealed class TreeWalk(Session session, long revision)
{
    // This many pipelined requests hide the latency, and are too few to be rejected as a flood.
    private const int RequestsMax = 128;

    // A glob may transfer this much for each file on average, after an allowance of one page.
    private const int ValueBytesMax = 2 << 10;
    private const int AllowanceBytes = 1 << 20;
    private readonly DoozerRead _read = Session.At(revision);
    private long _budgetBytes = AllowanceBytes;

    // The last path that was visited. A walk that has given up is repeated by name, which must skip the paths up to this one.
    private string _visited = "";

    /// <summary>Returns the entry at a path, or null if it does not exist. It waits for a future revision.</summary>
    internal async Task<TreeEntry?> StatAsync(string path, CancellationToken cancellationToken)
    {
        DoozerStat found = await session.Client.StatAsync(path, _read, cancellationToken);
        return found.Exists ? new(path, found.IsDirectory) : null;
    }

    /// <summary>Returns the entries of a directory, sorted by name.</summary>
    internal async Task<List<TreeEntry>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> names = await ListNamesAsync(directory, cancellationToken);
        IEnumerable<string> paths = names.Select(name => DoozerPath.Combine(directory, name));
        HashSet<string> files = [];

        // A glob pays only if it saves round trips.
        if (names.Count > RequestsMax && await TryWalkAsync(DoozerPath.Combine(directory, "*"), AddAsync, cancellationToken))
        {
            return [.. paths.Select(path => new TreeEntry(path, !files.Contains(path)))];
        }

        List<TreeEntry> entries = [];
        foreach (string[] page in paths.Chunk(RequestsMax))
        {
            TreeEntry?[] found = await Task.WhenAll(page.Select(path => StatChildAsync(directory, path, cancellationToken)));
            entries.AddRange(page.Zip(found, (path, entry) => entry ?? new(path, IsDirectory: false)));
        }

        return entries;

        Task AddAsync(string path) => Task.FromResult(files.Add(path));
    }

    /// <summary>Visits an entry and everything below it. Each directory precedes its entries.</summary>
    internal async Task VisitAsync(TreeEntry entry, Func<string, Task> visitAsync, CancellationToken cancellationToken)
    {
        string prefix = DoozerPath.Combine(entry.Path, "");
        if (WalkOrder.Follows(entry.Path, _visited))
        {
            await VisitOneAsync(entry.Path);
        }
        else if (!_visited.StartsWith(prefix, StringComparison.Ordinal))
        {
            return;
        }

        string previous = prefix;
        if (!entry.IsDirectory || await TryWalkAsync($"{prefix}**", VisitFileAsync, cancellationToken))
        {
            return;
        }

        foreach (TreeEntry child in await ListAsync(entry.Path, cancellationToken))
        {
            await VisitAsync(child, visitAsync, cancellationToken);
        }

        // No directory is empty, so each one first appears in the path of a file.
        async Task VisitFileAsync(string path)
        {
            int shared = path.AsSpan().CommonPrefixLength(previous);
            for (int slash = path.IndexOf('/', shared); slash >= 0; slash = path.IndexOf('/', slash + 1))
            {
                await VisitOneAsync(path[..slash]);
            }

            await VisitOneAsync(path);
            previous = path;
        }

        Task VisitOneAsync(string path)
        {
            _visited = path;
            return visitAsync(path);
        }
    }

    /// <summary>Returns null for a file whose value at the revision has been purged.</summary>
    private async Task<TreeEntry?> StatChildAsync(string directory, string path, CancellationToken cancellationToken)
    {
        try
        {
            return await StatAsync(path, cancellationToken);
        }
        catch (ServerErrorException error) when (error.Code == ServerError.TooLate)
        {
            // No purge fails the STAT of a directory, so this throws only if the revision has left the history.
            await StatAsync(directory, cancellationToken);
            return null;
        }
    }

    private async Task<IReadOnlyList<string>> ListNamesAsync(string directory, CancellationToken cancellationToken)
    {
        try
        {
            return await session.Client.ListAsync(directory, _read, cancellationToken);
        }
        catch (ServerErrorException error) when (error.Code == ServerError.NoEntry)
        {
            // The directory was found at this revision, so its files have been deleted and purged since.
            return [];
        }
    }

    /// <summary>Visits the files that match a glob, and returns false if it has not visited all of them.</summary>
    private async Task<bool> TryWalkAsync(string glob, Func<string, Task> visitAsync, CancellationToken cancellationToken)
    {
        // The original doozerd walks from the start again for each file.
        if (session.Connection.IsOriginalServer || _budgetBytes < 0)
        {
            return false;
        }

        bool hasStarted = false;
        try
        {
            await foreach (DoozerEntry file in session.Client.WalkAsync(glob, _read, cancellationToken))
            {
                hasStarted = true;
                await visitAsync(file.Path);
                _budgetBytes += ValueBytesMax - file.Value.Length;
                if (_budgetBytes < 0)
                {
                    return false;
                }
            }

            return true;
        }
        catch (ServerErrorException error) when (!hasStarted && (error.IsFinal || error.Reason == (int)DoozerErrorCode.BadPath))
        {
            // An access token may cover only a part of the directory, and a glob is limited to fewer characters than a path.
            return false;
        }
        catch (ServerErrorException error) when (error.Code == ServerError.TooLate)
        {
            // A value may have been purged while its name can still be listed.
            return false;
        }
    }
}
