namespace Orleans.Doozer;

/// <summary>
/// Finds the grain of each blob whose key has a slash, because Azure stores a backslash as a slash. A key without an answer
/// is a problem. A known ID also replaces the key that its blob's name shows.
/// </summary>
internal sealed class BlobIdentifier(CopyScope scope, KeyList list, PassLog log, CancellationToken cancellationToken)
{
    private readonly RecordTally<GrainType> _unanswered = new();
    private readonly Lock _lock = new();

    /// <summary>Corrects the list's keys.</summary>
    /// <param name="known">States whose IDs are certain.</param>
    public async Task IdentifyAsync(IEnumerable<StateKey> known)
    {
        var named = known.ToLookup(key => (key.Storage, list.Locate(key)));
        var doubtful = list.Keys.Where(key => CountSlashes(key.Grain) > SlashesOf(key.Grain.Type) || HasOtherId(key)).ToList();
        list.Records.UnionWith(doubtful.Select(list.Locate));
        await log.ForEachAsync("Identifying the blobs of the source", doubtful, IdentifyAsync, cancellationToken)
            .ConfigureAwait(false);
        foreach (var (type, records) in _unanswered.Describe())
        {
            log.Problem(
                CopyProblemKind.AmbiguousKey,
                $"The grain ID is ambiguous for {records} of the type '{type}' in {list}, because Azure stores a backslash as a "
                    + $"slash, and a wrong guess would leave a grain empty. Set {Suggest(type)}.");
        }

        bool HasOtherId(StateKey key) => named.Count > 0 && named[(key.Storage, list.Locate(key))].Any(other => other != key);

        Task IdentifyAsync(StateKey key) => ChooseAsync(key, [.. named[(key.Storage, list.Locate(key))]]);
    }

    private static int CountSlashes(GrainId grain) => grain.Key.AsSpan().Count((byte)'/');

    private static int SlashesOf(GrainType type) => $"{type}" == DeclaredStates.StreamType ? DeclaredStates.StreamSeparators : 0;

    private static string Suggest(GrainType type) => SlashesOf(type) > 0
        ? "ExtraGrains to the real IDs"
        : $@"`Identify = record => record.WithSeparator(""{type}"", '\\')` if all are backslashes, or '/' if none is";

    private async Task ChooseAsync(StateKey listed, List<StateKey> real)
    {
        if (real.Count == 0)
        {
            // A blob that was cleared or deleted has no state that a grain could miss.
            var record = await list.Side[listed.Storage].ReadAsync(listed, cancellationToken).ConfigureAwait(false);
            if (record.Bytes is not { } bytes)
            {
                return;
            }

            if (Ask(listed, bytes) is not { } answer)
            {
                _unanswered.Add(listed.Grain.Type, listed.Grain.Key.ToString());
                return;
            }

            real.Add(listed with { Grain = answer });
        }

        lock (_lock)
        {
            list.Keys.Remove(listed);
            list.Keys.UnionWith(real);
        }
    }

    private GrainId? Ask(StateKey listed, byte[] bytes)
    {
        if (scope.Copy.Identify is not { } identify)
        {
            return null;
        }

        // The application's function need not be thread-safe.
        lock (_lock)
        {
            var answer = identify(new([listed], bytes, Fits, hasOneSpelling: _ => false) { StoredSeparator = '/' });
            return answer is { } grain && Fits(grain) ? grain : null;
        }

        bool Fits(GrainId grain) => grain.Type == listed.Grain.Type && CountSlashes(grain) >= SlashesOf(grain.Type)
            && list.Locate(listed with { Grain = grain }) == list.Locate(listed);
    }
}
