namespace Orleans.Doozer;

/// <summary>The directory of one grain in a storage or in the reminder table. Its path has the grain's key.</summary>
internal sealed record GrainDirectory(IDoozer Doozer, string Path)
{
    /// <summary>
    /// Deletes the markers of cleared states, whose expiry would write the grain's key to the log again after a purge.
    /// </summary>
    /// <returns>Null if the directory is now empty, or the path of another file, in which case the markers stay.</returns>
    public async Task<string?> DeleteMarkersAsync(CancellationToken cancellationToken)
    {
        while (await Doozer.ScanAsync($"{Path}/*", cancellationToken)
            .ToListAsync(cancellationToken).ConfigureAwait(false) is [_, ..] files)
        {
            if (files.Find(static file => !OrleansFiles.IsLeftByClear(file.Path, file.Value.Span)) is { } kept)
            {
                return kept.Path;
            }

            foreach (var file in files)
            {
                var deletion = Doozer.If(file.Path).IsAt(file.Revision).Delete(file.Path);
                await deletion.CommitAsync(cancellationToken).ConfigureAwait(false);
            }
        }

        return null;
    }

    /// <summary>Deletes all files, without decoding them.</summary>
    public async Task DeleteFilesAsync(CancellationToken cancellationToken)
    {
        var paths = await Doozer.ListFilesAsync(Path, cancellationToken).ConfigureAwait(false);
        await Doozer.DeleteFilesAsync(paths, cancellationToken).ConfigureAwait(false);
    }
}
