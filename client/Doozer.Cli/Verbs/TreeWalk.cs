using Doozer.Cli.Calls;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>A file or directory found by a walk. A directory's entries are prefetched once.</summary>
internal sealed class TreeEntry(string path, bool isDirectory, int length)
{
    internal string Path => path;

    internal bool IsDirectory => isDirectory;

    /// <summary>A directory's number of entries.</summary>
    internal int Length => length;

    internal Task<List<TreeEntry>>? Entries { get; set; }
}

/// <summary>
/// Walks a tree in pre-order at a fixed revision. The protocol returns one entry per request, so speed depends on pipelining:
/// the walk requests a directory's entries concurrently, and prefetches the next directories.
/// </summary>
internal sealed class TreeWalk(Session session, long revision) : IDisposable
{
    /// <summary>The maximum number of requests in flight: enough to hide latency, too few to be rejected as a flood.</summary>
    private const int RequestsMax = 128;

    /// <summary>Directories loaded ahead of the one being visited.</summary>
    private const int DirectoriesAhead = 32;

    private readonly SemaphoreSlim requests = new(RequestsMax, RequestsMax);

    /// <summary>Returns the entry at a path, or null if it does not exist.</summary>
    internal async Task<TreeEntry?> StatAsync(string path, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Stat, Path = path, Rev = revision };
        Response response = await session.ReadAsync(request, cancellationToken);
        return response.Rev == DoozerRevision.Missing
            ? null
            : new TreeEntry(path, response.Rev == DoozerRevision.Directory, response.Len);
    }

    /// <summary>Returns the entries of a directory, sorted by name.</summary>
    internal Task<List<TreeEntry>> ListAsync(TreeEntry directory, CancellationToken cancellationToken) =>
        Load(directory, cancellationToken);

    internal async Task VisitAsync(TreeEntry entry, Func<string, Task> visitAsync, CancellationToken cancellationToken)
    {
        await visitAsync(entry.Path);
        if (!entry.IsDirectory)
        {
            return;
        }

        List<TreeEntry> entries = await Load(entry, cancellationToken);
        entry.Entries = null;
        int ahead = 0;
        for (int index = 0; index < entries.Count; index++)
        {
            for (; ahead < entries.Count && ahead <= index + DirectoriesAhead; ahead++)
            {
                if (entries[ahead].IsDirectory)
                {
                    _ = Load(entries[ahead], cancellationToken);
                }
            }

            await VisitAsync(entries[index], visitAsync, cancellationToken);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => requests.Dispose();

    private Task<List<TreeEntry>> Load(TreeEntry directory, CancellationToken cancellationToken) =>
        directory.Entries ??= LoadAsync(directory, cancellationToken);

    private async Task<List<TreeEntry>> LoadAsync(TreeEntry directory, CancellationToken cancellationToken)
    {
        string prefix = directory.Path.EndsWith('/') ? directory.Path : directory.Path + "/";
        var found = new List<TreeEntry>();
        bool isPastEnd = false;
        while (!isPastEnd && found.Count < directory.Length)
        {
            // Load one page at a time, because the directory length that the server reported is not trusted.
            IEnumerable<int> page = Enumerable.Range(found.Count, Math.Min(RequestsMax, directory.Length - found.Count));
            TreeEntry?[] entries = await Task.WhenAll(page.Select(LoadEntryAsync));
            found.AddRange(entries.OfType<TreeEntry>());
            isPastEnd = entries[^1] is null;
        }

        return found;

        async Task<TreeEntry?> LoadEntryAsync(int offset)
        {
            await requests.WaitAsync(cancellationToken);
            try
            {
                string? name = await session.GetDirectoryEntryAsync(directory.Path, revision, offset, cancellationToken);
                if (name is null)
                {
                    return null;
                }

                string path = prefix + name;
                return await StatAsync(path, cancellationToken) ?? new TreeEntry(path, isDirectory: false, length: 0);
            }
            finally
            {
                requests.Release();
            }
        }
    }
}
