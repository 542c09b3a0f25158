using System.Runtime.CompilerServices;
using System.Text;

namespace Orleans.Doozer;

/// <summary>The requests that the steps of an erasure share.</summary>
internal static class ErasureRequests
{
    private const int PageFiles = 1000;

    /// <summary>
    /// Enumerates files, each page at its own revision. Another erasure's purge could abort a walk at one revision.
    /// </summary>
    public static async IAsyncEnumerable<DoozerEntry> ScanAsync(
        this IDoozer doozer, string glob, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        string? after = null;
        DoozerPage page;
        do
        {
            page = await doozer.ReadPageAsync(glob, after, PageFiles, default, cancellationToken).ConfigureAwait(false);
            foreach (var file in page.Entries)
            {
                after = file.Path;
                yield return file;
            }
        }
        while (page.HasMore);
    }

    /// <summary>Returns the paths of the files in a directory.</summary>
    public static async Task<List<string>> ListFilesAsync(
        this IDoozer doozer, string directory, CancellationToken cancellationToken) =>
        await doozer.ScanAsync($"{directory}/*", cancellationToken).Select(static file => file.Path)
            .ToListAsync(cancellationToken).ConfigureAwait(false);

    /// <summary>Deletes files in their order. A full store admits that, and a missing file is no error.</summary>
    public static async Task DeleteFilesAsync(this IDoozer doozer, IEnumerable<string> paths, CancellationToken cancellationToken)
    {
        var deletions = paths.Select(static path => new DoozerWrite(WriteKind.Delete, path));
        foreach (var writes in deletions.Chunk(DoozerTransaction.MaxParts))
        {
            await doozer.CommitAsync(new([], writes, []), null, cancellationToken).ConfigureAwait(false);
        }
    }

    /// <summary>
    /// Fails if the client's access token may not purge. The transaction changes nothing, because its condition is false.
    /// </summary>
    public static Task RequirePurgePermissionAsync(this IDoozer doozer, CancellationToken cancellationToken)
    {
        const string Purge = ControlPaths.PurgedVersions;
        DoozerCompare[] contradiction = [new(Purge, CompareKind.At, Revision.Missing), new(Purge, CompareKind.At, new(1))];
        var purge = new DoozerWrite(WriteKind.Set, Purge, Encoding.UTF8.GetBytes($"{Purge}/none"));
        return doozer.CommitAsync(new(contradiction, [purge], []), null, cancellationToken);
    }
}
