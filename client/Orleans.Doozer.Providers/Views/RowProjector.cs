namespace Orleans.Doozer;

/// <summary>Turns the files of states into a view's rows.</summary>
/// <param name="source">The states.</param>
/// <param name="store">Reads the name records.</param>
/// <param name="codec">Decodes the files.</param>
/// <param name="deserialize">Returns the state in some decoded bytes.</param>
/// <param name="project">Returns a state's row and key. A null row omits the state.</param>
internal sealed class RowProjector(
    StateSource source,
    IViewStore store,
    ValueCodec codec,
    Func<ReadOnlyMemory<byte>, object> deserialize,
    Func<GrainId, object, (object? Row, string? Key)> project)
{
    private const string UnknownId = "its grain's ID is unknown, because its name record is missing or cannot be decoded. Give this "
        + "silo the encryption key, or let the grain write its state again while the store has room";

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

        var isShortened = StateSource.IsShortened(name);
        var id = isShortened
            ? await ReadIdAsync(path, revision, cancellationToken).ConfigureAwait(false)
            : OrleansFiles.Unescape(name);
        if (id is null || !source.IsStateOf(path, id))
        {
            return new(name, Problem: isShortened ? UnknownId : "its path is not that of a grain. Delete the file");
        }

        return source.FindGrain(id) is { } grain ? Project(name, grain, file) : new(name);
    }

    private async Task<string?> ReadIdAsync(string path, Revision revision, CancellationToken cancellationToken)
    {
        var record = await store.GetAsync(OrleansFiles.FindNameRecord(path)!, revision, cancellationToken).ConfigureAwait(false);
        return record is null ? null : new NameRecord(record.Path, record.Value).Read(codec)?.Grain;
    }

    private ViewChange Project(string name, GrainId grain, DoozerEntry file)
    {
        object? state = null;
        try
        {
            state = deserialize(codec.Decode(file.Path, file.Value));
            var (row, key) = project(grain, state);
            return new(name, row is null ? null : new(name, key, row, file.Revision));
        }
        catch (ValueCodecException exception)
        {
            return new(name, Problem: exception.Message);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            var failure = state is null
                ? $"revision {file.Revision} cannot be deserialized: {Describe(exception)}"
                : $"the function that was registered for it threw {Describe(exception)}";
            return new(name, Problem: $"{failure}. If a build has changed the state's class, see 'Change a state class' in the "
                + $"providers reference. Otherwise, {StateRepair.Describe(file)}");
        }

        string Describe(Exception cause) => ValueCodec.IsEncrypted(file.Value.Span)
            ? $"{cause.GetType().Name} (its message is omitted, because it may quote the state)"
            : $"{cause.GetType().Name}: {cause.Message.TrimEnd('.')}";
    }
}
