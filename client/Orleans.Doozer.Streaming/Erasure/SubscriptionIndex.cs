using System.Text.Json;

namespace Orleans.Doozer.Streaming;

/// <summary>The record of one stream's explicit subscriptions, which is the state of its rendezvous grain.</summary>
/// <param name="Path">Its file.</param>
/// <param name="Revision">The revision of that file.</param>
/// <param name="Key">The key of the rendezvous grain, or null if it is unknown.</param>
/// <param name="IsCleared">Whether the file is only the marker of a record without subscriptions.</param>
/// <param name="Texts">The hashes of the strings in its JSON, or null if it has another format.</param>
internal sealed record SubscriptionRecord(string Path, Revision Revision, string? Key, bool IsCleared, int[]? Texts);

/// <summary>
/// Finds the records that may have a grain's subscriptions, so that an erasure need not activate every rendezvous grain. The
/// class of a record is not public, so this only searches its strings, and the rendezvous grain gives the answer.
/// </summary>
internal sealed class SubscriptionIndex(IDoozerGrainStorage storage)
{
    private readonly ErasureDecoder _decoder = new(storage.Codec);
    private Dictionary<string, SubscriptionRecord> _records = [];

    /// <summary>Returns the directory of the rendezvous grain with a key.</summary>
    public static string DirectoryOf(IDoozerGrainStorage storage, string key) =>
        DoozerPath.Parent(storage.PathOf(GrainId.Create(OrleansInternals.RendezvousGrain, key), "state"));

    /// <summary>Returns the directory of all records.</summary>
    public static string RootOf(IDoozerGrainStorage storage) => DoozerPath.Parent(DirectoryOf(storage, "any"));

    /// <summary>Returns the records that may name a grain, and the markers of the streams that have its key.</summary>
    public List<SubscriptionRecord> Find(GrainId grain)
    {
        var key = $"{grain.Key}";
        var ending = $"/{key}";
        int[] texts = [Hash(key), Hash(grain.ToString())];
        return [.. _records.Values.Where(MayNameGrain)];

        bool MayNameGrain(SubscriptionRecord record)
        {
            if (record.IsCleared)
            {
                return record.Key?.EndsWith(ending, StringComparison.Ordinal) == true;
            }

            return record.Texts is null || record.Texts.ContainsAny(texts);
        }
    }

    public async Task UpdateAsync(CancellationToken cancellationToken)
    {
        Dictionary<string, SubscriptionRecord> records = [];
        var glob = $"{RootOf(storage)}/{DoozerPath.Escape($"{OrleansInternals.RendezvousGrain}/")}*/*";
        await foreach (var file in storage.Doozer.ScanAsync(glob, cancellationToken).ConfigureAwait(false))
        {
            if (_records.TryGetValue(file.Path, out var known) && known.Revision == file.Revision)
            {
                records.Add(file.Path, known);
            }
            else if (!OrleansFiles.IsNameRecord(file.Path))
            {
                records.Add(file.Path, await ReadAsync(file, cancellationToken).ConfigureAwait(false));
            }
        }

        _records = records;
    }

    private static int Hash(string text) => text.GetHashCode(StringComparison.Ordinal);

    private static int[]? HashStrings(ReadOnlySpan<byte> plain)
    {
        List<int> hashes = [];
        var json = new Utf8JsonReader(plain);
        try
        {
            while (json.Read())
            {
                if (json.TokenType == JsonTokenType.String)
                {
                    hashes.Add(Hash(json.GetString()!));
                }
            }

            return [.. hashes];
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // The record is then a candidate for every grain.
            return null;
        }
    }

    private async Task<SubscriptionRecord> ReadAsync(DoozerEntry file, CancellationToken cancellationToken)
    {
        var grain = await storage.FindGrainAsync(file.Path, cancellationToken).ConfigureAwait(false);
        var key = grain?.Key.ToString();
        if (OrleansFiles.IsCleared(file.Path, file.Value.Span))
        {
            return new(file.Path, file.Revision, key, IsCleared: true, Texts: null);
        }

        return new(file.Path, file.Revision, key, IsCleared: false, HashStrings(_decoder.Decode(file).Span));
    }
}
