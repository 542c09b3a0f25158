using System.Runtime.CompilerServices;

namespace Orleans.Doozer;

/// <summary>Locates the files of one grain storage.</summary>
internal sealed class StateFiles(string serviceId, string storage)
{
    // This makes any ID too long for a name.
    private static readonly string Padding = new('x', 256);

    public string Root { get; } = OrleansFiles.StorageDirectory(serviceId, storage);

    public string Of(GrainId grain, string state) => OrleansFiles.StateFile(Root, grain.ToString(), state);

    /// <summary>
    /// Returns globs that cover the states of all grains whose ID has a prefix. A shortened name keeps only the beginning of its
    /// ID, so they can cover other grains too.
    /// </summary>
    public IEnumerable<string> GlobsOf(string grainPrefix)
    {
        var whole = $"{Root}/{DoozerPath.Escape(grainPrefix)}";
        var example = OrleansFiles.StateFile(Root, grainPrefix + Padding, "state");
        var kept = example[..example.LastIndexOf(DoozerPath.HashMarker, StringComparison.Ordinal)];
        if (whole.Length < DoozerPath.DefaultMaxLength - "*/*".Length)
        {
            yield return whole + "*/*";
        }

        if (!kept.StartsWith(whole, StringComparison.Ordinal))
        {
            yield return $"{kept}{DoozerPath.HashMarker}*/*";
        }
    }

    /// <summary>Lists the states as of one revision, without those that are cleared.</summary>
    public async IAsyncEnumerable<StoredState> ListAsync(
        IDoozer doozer, ValueCodec codec, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        // A name record follows its state in the walk. The keys are the paths of the records that are still expected.
        var shortened = new Dictionary<string, string>(StringComparer.Ordinal);
        await foreach (var file in doozer.WalkAsync($"{Root}/*/*", default, cancellationToken).ConfigureAwait(false))
        {
            if (shortened.Remove(file.Path, out var statePath))
            {
                yield return Identify(statePath, new NameRecord(file.Path, file.Value).Read(codec));
            }
            else if (OrleansFiles.IsNameRecord(file.Path) || OrleansFiles.IsCleared(file.Path, file.Value.Span))
            {
                continue;
            }
            else if (OrleansFiles.FindNameRecord(file.Path) is { } record)
            {
                shortened.Add(record, file.Path);
            }
            else
            {
                yield return IdentifyByPath(file.Path);
            }
        }

        foreach (var path in shortened.Values)
        {
            yield return new(path, null, null);
        }
    }

    /// <inheritdoc cref="IDoozerGrainStorage.FindGrainAsync"/>
    public async Task<GrainId?> FindGrainAsync(IDoozer doozer, ValueCodec codec, string path, CancellationToken cancellationToken)
    {
        if (OrleansFiles.FindNameRecord(path) is not { } record)
        {
            return IdentifyByPath(path).Grain;
        }

        var file = await doozer.GetAsync(record, default, cancellationToken).ConfigureAwait(false);
        return file is null ? null : Identify(path, new NameRecord(file.Path, file.Value).Read(codec)).Grain;
    }

    private StoredState IdentifyByPath(string path)
    {
        var names = path.Split('/');
        return Identify(path, (OrleansFiles.Unescape(names[^2]), OrleansFiles.Unescape(names[^1])));
    }

    /// <summary>Returns a state with its names if they really lead to its path, because an operator can write any file.</summary>
    private StoredState Identify(string path, (string Grain, string State)? names)
    {
        if (names is var (id, state) && GrainId.TryParse(id, out var grain) && Of(grain, state) == path)
        {
            return new(path, grain, state);
        }

        return new(path, null, null);
    }
}
