using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>A file or a directory.</summary>
internal sealed record TreeEntry(string Path, bool IsDirectory);

/// <summary>
/// Lists directories at a fixed revision. A page of names does not mark the directories among them, so the files are found with
/// a glob. If that is not possible, each name takes a STAT.
/// </summary>
internal sealed class TreeWalk(Session session, long revision)
{
    // This many pipelined requests hide the latency, and are too few to be rejected as a flood.
    private const int RequestsMax = 128;

    /// <summary>Returns the entry at a path, or null if it does not exist. It waits for a future revision.</summary>
    internal async Task<TreeEntry?> StatAsync(string path, CancellationToken cancellationToken)
    {
        Response found = await session.StatAsync(path, cancellationToken, revision);
        return found.Rev == DoozerRevision.Missing ? null : new(path, found.Rev == DoozerRevision.Directory);
    }

    /// <summary>Returns the entries of a directory, sorted by name.</summary>
    internal async Task<List<TreeEntry>> ListAsync(string directory, CancellationToken cancellationToken)
    {
        IReadOnlyList<string> names = await session.Reads.ListAsync(directory, revision, cancellationToken);
        IEnumerable<string> paths = names.Select(name => DoozerPath.Combine(directory, name));
        HashSet<string> files = [];

        // A glob also transfers the values, which pays only if it saves round trips.
        if (names.Count > RequestsMax && await TryWalkAsync(DoozerPath.Combine(directory, "*"), AddAsync, cancellationToken))
        {
            return [.. paths.Select(path => new TreeEntry(path, !files.Contains(path)))];
        }

        List<TreeEntry> entries = [];
        foreach (string[] page in paths.Chunk(RequestsMax))
        {
            TreeEntry?[] found = await Task.WhenAll(page.Select(path => StatAsync(path, cancellationToken)));
            entries.AddRange(page.Zip(found, (path, entry) => entry ?? new(path, IsDirectory: false)));
        }

        return entries;

        Task AddAsync(string path) => Task.FromResult(files.Add(path));
    }

    /// <summary>Visits an entry and everything below it. Each directory precedes its entries.</summary>
    internal async Task VisitAsync(TreeEntry entry, Func<string, Task> visitAsync, CancellationToken cancellationToken)
    {
        await visitAsync(entry.Path);
        string previous = DoozerPath.Combine(entry.Path, "");
        if (!entry.IsDirectory || await TryWalkAsync($"{previous}**", VisitFileAsync, cancellationToken))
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
                await visitAsync(path[..slash]);
            }

            await visitAsync(path);
            previous = path;
        }
    }

    /// <summary>Visits the files that match a glob, or returns false and visits none.</summary>
    private async Task<bool> TryWalkAsync(string glob, Func<string, Task> visitAsync, CancellationToken cancellationToken)
    {
        // The original doozerd walks from the start again for each file.
        if (session.Connection.IsOriginalServer)
        {
            return false;
        }

        bool hasStarted = false;
        try
        {
            await foreach (DoozerEntry file in session.Reads.WalkAsync(glob, revision, cancellationToken))
            {
                hasStarted = true;
                await visitAsync(file.Path);
            }

            return true;
        }
        catch (ServerErrorException error) when (!hasStarted && (error.IsFinal || error.Reason == (int)DoozerErrorCode.BadPath))
        {
            // An access token may cover only a part of the directory, and a glob is limited to fewer characters than a path.
            return false;
        }
    }
}
