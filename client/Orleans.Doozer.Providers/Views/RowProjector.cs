namespace Orleans.Doozer;

/// <summary>Turns the files of states into a view's rows.</summary>
/// <param name="source">The states.</param>
/// <param name="store">Reads the name records.</param>
/// <param name="codec">Decodes the files.</param>
/// <param name="states">Deserializes the states.</param>
/// <param name="project">Returns a state's row and key. A null row omits the state.</param>
internal sealed class RowProjector(
    StateSource source,
    IViewStore store,
    ValueCodec codec,
    IViewStates states,
    Func<GrainId, object?, (object? Row, string? Key)> project)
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

        if (source.FindGrain(id) is not { } grain)
        {
            return new(name);
        }

        return await ProjectAsync(name, grain, file, cancellationToken).ConfigureAwait(false);
    }

    private async Task<string?> ReadIdAsync(string path, Revision revision, CancellationToken cancellationToken)
    {
        var record = await store.GetAsync(OrleansFiles.FindNameRecord(path)!, revision, cancellationToken).ConfigureAwait(false);
        return record is null ? null : new NameRecord(record.Path, record.Value).Read(codec)?.Grain;
    }

    private async ValueTask<ViewChange> ProjectAsync(
        string name, GrainId grain, DoozerEntry file, CancellationToken cancellationToken)
    {
        ReadOnlyMemory<byte> plain = default;
        object? state;
        Task membersChecked;
        try
        {
            plain = codec.Decode(file.Path, file.Value);
            (state, membersChecked) = states.Deserialize(plain, cancellationToken);
        }
        catch (ValueCodecException exception)
        {
            return new(name, Problem: exception.Message);
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            var cause = DescribeCause(exception, file);
            return new(
                name, Problem: $"revision {file.Revision} cannot be deserialized: {cause}. {states.DescribeRepair(file, plain.Span)}");
        }

        try
        {
            await membersChecked.ConfigureAwait(false);
        }
        catch (RenamedMemberException renamed)
        {
            return new(name, Problem: renamed.Message);
        }

        return Project(name, grain, file, state);
    }

    private ViewChange Project(string name, GrainId grain, DoozerEntry file, object? state)
    {
        try
        {
            var (row, key) = project(grain, state);
            return new(name, row is null ? null : new(name, key, row, file.Revision));
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            var problem = $"the function that was registered for it threw {DescribeCause(exception, file)}. The state is intact. "
                + "Make the function accept it, as with ?. for a member that is null, or let its grain write a state that it accepts";
            return new(name, Problem: problem, IsDecoded: true);
        }
    }

    private static string DescribeCause(Exception cause, DoozerEntry file) =>
        StateRepair.DescribeCause(cause, isSecret: ValueCodec.IsEncrypted(file.Value.Span));
}
