namespace Orleans.Doozer;

/// <summary>Turns the files of states into a view's rows.</summary>
/// <param name="source">The states.</param>
/// <param name="store">Reads the name records.</param>
/// <param name="codec">Decodes the files.</param>
/// <param name="project">Deserializes a state, and returns its row and key. A null row omits the state.</param>
internal sealed class RowProjector(
    StateSource source, IViewStore store, ValueCodec codec, Func<GrainId, ReadOnlyMemory<byte>, (object? Row, string? Key)> project)
{
    /// <summary>Reads a file, or its absence. A state that cannot be read gives a problem instead of an exception.</summary>
    /// <param name="path">The state's path.</param>
    /// <param name="file">The file, or null.</param>
    /// <param name="revision">The revision at which a name record is read.</param>
    /// <param name="cancellationToken">Cancels that read.</param>
    public async Task<ViewChange> ReadAsync(string path, DoozerEntry? file, Revision revision, CancellationToken cancellationToken)
    {
        var name = source.NameOf(path);
        if (file is null || OrleansFiles.IsCleared(path, file.Value.Span) || !source.MayInclude(name))
        {
            return new(name);
        }

        if (!StateSource.IsShortened(name))
        {
            return source.Identify(path, OrleansFiles.Unescape(name)) is { } plain
                ? Project(name, plain, file)
                : new(name, Problem: "its path is not that of a grain. Delete the file");
        }

        var recordPath = OrleansFiles.FindNameRecord(path)!;
        var record = await store.GetAsync(recordPath, revision, cancellationToken).ConfigureAwait(false);
        var id = record is null ? null : new NameRecord(recordPath, record.Value).Read(codec)?.Grain;
        if (source.Identify(path, id) is not { } grain)
        {
            return new(name, Problem: "its grain's ID is unknown, because its name record is missing or cannot be decoded. Give "
                + "this silo the encryption key, or let the grain write its state again while the store has room");
        }

        return grain.Type == source.Type ? Project(name, grain, file) : new(name);
    }

    private ViewChange Project(string name, GrainId grain, DoozerEntry file)
    {
        try
        {
            var (row, key) = project(grain, codec.Decode(file.Path, file.Value));
            return new(name, row is null ? null : new(name, key, row, file.Revision));
        }
        catch (ValueCodecException exception)
        {
            return new(name, Problem: exception.Message);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            var detail = ValueCodec.IsEncrypted(file.Value.Span)
                ? " (its message is omitted, because it may quote the state)"
                : $": {exception.Message.TrimEnd('.')}";
            return new(name, Problem: $"{exception.GetType().Name}{detail}. Correct the file or roll it back, or deploy a build "
                + "whose classes and functions accept it");
        }
    }
}
