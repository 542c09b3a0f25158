using System.Text.Json;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Streaming;

/// <summary>The record of one stream's explicit subscriptions, which is the state of its rendezvous grain.</summary>
/// <param name="Path">Its file.</param>
/// <param name="Key">The key of the rendezvous grain, or null if it is unknown.</param>
/// <param name="IsCleared">Whether the file is only the marker of a record without subscriptions.</param>
/// <param name="Texts">The hashes of the strings in its JSON, or null if it has another format.</param>
internal sealed record SubscriptionRecord(string Path, string? Key, bool IsCleared, int[]? Texts);

/// <summary>What may name one grain among the subscription records.</summary>
/// <param name="Current">The records that may name it, and the markers of the streams that have its key.</param>
/// <param name="Earlier">The directories whose history may name it.</param>
internal sealed record FoundRecords(List<SubscriptionRecord> Current, List<string> Earlier);

/// <summary>
/// Finds the records that may have a grain's subscriptions, so that an erasure need not activate every rendezvous grain. The
/// class of a record is not public, so this only searches its strings, and the rendezvous grain gives the answer.
/// </summary>
/// <remarks>It reads the records and their history once, and then only their changes.</remarks>
internal sealed class SubscriptionIndex(IDoozerGrainStorage storage)
{
    // Each new subscriber rewrites its stream's record, so the history of a crowded stream grows with their square.
    private const long MaxHistoryBytes = 4 << 20;

    private readonly ErasureDecoder _decoder = new(storage.Codec);
    private readonly string _glob = $"{RootOf(storage)}/{DoozerPath.Escape($"{OrleansInternals.RendezvousGrain}/")}*/*";

    // A purged change has only the hash of its path.
    private readonly Dictionary<string, SubscriptionRecord> _recordsByHash = [];
    private SubscriptionHistory _history = new();
    private ReadStatus? _position;
    private long _decodedBytes;

    /// <summary>Returns the directory of the rendezvous grain with a key.</summary>
    public static string DirectoryOf(IDoozerGrainStorage storage, string key) =>
        DoozerPath.Parent(storage.PathOf(GrainId.Create(OrleansInternals.RendezvousGrain, key), "state"));

    public static int Hash(string text) => text.GetHashCode(StringComparison.Ordinal);

    /// <summary>Returns the records that may name a grain now, and those that may have done so.</summary>
    public FoundRecords Find(GrainId grain)
    {
        var key = $"{grain.Key}";
        var ending = $"/{key}";
        int[] texts = [Hash(key), Hash(grain.ToString())];
        return new([.. _recordsByHash.Values.Where(MayNameGrain)], _history.Find(ending, texts) ?? [RootOf(storage)]);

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
        if (storage.Doozer is not DoozerClient client)
        {
            // Only the client itself can read the history.
            await LoadAsync(cancellationToken).ConfigureAwait(false);
            return;
        }

        var now = await client.ReadStatusAsync(DoozerRead.Linearizable, cancellationToken).ConfigureAwait(false);
        if (!await TryFollowAsync(client, now, cancellationToken).ConfigureAwait(false))
        {
            _position = null;
            await LoadAsync(cancellationToken).ConfigureAwait(false);
            await LoadHistoryAsync(client, now.Revision, cancellationToken).ConfigureAwait(false);
            _position = now;
        }
    }

    private static string RootOf(IDoozerGrainStorage storage) => DoozerPath.Parent(DirectoryOf(storage, "any"));

    private async Task LoadAsync(CancellationToken cancellationToken)
    {
        _recordsByHash.Clear();
        _history = new() { HasGap = true };
        await foreach (var file in storage.Doozer.ScanAsync(_glob, cancellationToken).ConfigureAwait(false))
        {
            await AddAsync(file, cancellationToken).ConfigureAwait(false);
        }
    }

    private async Task LoadHistoryAsync(DoozerClient client, Revision through, CancellationToken cancellationToken)
    {
        // Versions outlast the history, and a client cannot list them.
        if (await MayBeVersionedAsync(cancellationToken).ConfigureAwait(false))
        {
            return;
        }

        _history.HasGap = false;
        _decodedBytes = 0;
        if (!await client.Retained.TryReadAsync(_glob, through, TryAddPrevious, cancellationToken).ConfigureAwait(false))
        {
            _history.HasGap = true;
        }
    }

    private async Task<bool> MayBeVersionedAsync(CancellationToken cancellationToken)
    {
        DoozerEntry? file;
        try
        {
            file = await storage.Doozer.GetAsync(ControlPaths.VersionedDirectories, default, cancellationToken).ConfigureAwait(false);
        }
        catch (DoozerException denial) when (denial.Code == DoozerErrorCode.AccessDenied)
        {
            return true;
        }

        if (file is null)
        {
            return false;
        }

        var root = RootOf(storage);
        return !VersionList.TryParse(file.Value.Span, out var list, out _)
            || list.Directories.Any(each => DoozerPath.IsAtOrBelow(root, each.Path) || DoozerPath.IsAtOrBelow(each.Path, root));
    }

    private async Task<bool> TryFollowAsync(DoozerClient client, ReadStatus now, CancellationToken cancellationToken)
    {
        if (_position is not { } position || position.Cluster != now.Cluster)
        {
            return false;
        }

        _decodedBytes = 0;
        try
        {
            for (var target = now.Revision; position.Revision < target; _position = position)
            {
                var page = await client.History.ReadAsync(_glob, position.Revision.Next, now.Cluster, cancellationToken)
                    .ConfigureAwait(false);
                foreach (var change in page.Changes)
                {
                    if (!TryAddPrevious(change))
                    {
                        return false;
                    }

                    await ApplyAsync(change, cancellationToken).ConfigureAwait(false);
                }

                target = Revision.Max(target, page.Needed);
                position = position with { Revision = page.Last };
            }

            return true;
        }
        catch (DoozerTooLateException)
        {
            // The history has moved past the previous update.
            return false;
        }
    }

    private async Task ApplyAsync(DoozerEvent change, CancellationToken cancellationToken)
    {
        if (change.Kind == DoozerEventKind.Set)
        {
            await AddAsync(new(change.Path, change.Value, change.Revision), cancellationToken).ConfigureAwait(false);
            return;
        }

        _recordsByHash.Remove(change.Kind == DoozerEventKind.Purged ? change.Path : PurgedPath.Hash(change.Path));
    }

    /// <summary>Adds the value that a change has replaced. Returns false if this update has examined too much.</summary>
    private bool TryAddPrevious(DoozerEvent change)
    {
        if (change.Previous is { } previous)
        {
            AddPrevious(previous);
        }

        return _decodedBytes <= MaxHistoryBytes;
    }

    private void AddPrevious(DoozerEntry previous)
    {
        if (OrleansFiles.IsCleared(previous.Path, previous.Value.Span))
        {
            _history.Add(previous.Path, []);
            return;
        }

        // An earlier value may have a key that has been retired since.
        _history.Add(previous.Path, BatchDecoder.LacksKey(previous, storage.Codec) ? null : ReadStrings(previous));
    }

    private async Task AddAsync(DoozerEntry file, CancellationToken cancellationToken)
    {
        if (OrleansFiles.IsNameRecord(file.Path))
        {
            return;
        }

        var grain = await storage.FindGrainAsync(file.Path, cancellationToken).ConfigureAwait(false);
        var isCleared = OrleansFiles.IsCleared(file.Path, file.Value.Span);
        var texts = isCleared ? null : ReadStrings(file)?.Select(Hash).ToArray();
        _recordsByHash[PurgedPath.Hash(file.Path)] = new(file.Path, grain?.Key.ToString(), isCleared, texts);
    }

    /// <summary>Returns the strings of a file's JSON, or null if it has another format.</summary>
    private List<string>? ReadStrings(DoozerEntry file)
    {
        List<string> texts = [];
        var value = _decoder.Decode(file);
        _decodedBytes += value.Length;
        var json = new Utf8JsonReader(value.Span);
        try
        {
            while (json.Read())
            {
                if (json.TokenType == JsonTokenType.PropertyName && json.ValueSpan is [(byte)'$', ..])
                {
                    // The IDs of Json.NET's objects would look like the keys of the first grains.
                    json.Read();
                }
                else if (json.TokenType == JsonTokenType.String)
                {
                    texts.Add(json.GetString()!);
                }
            }

            return texts;
        }
        catch (Exception exception) when (exception is JsonException or InvalidOperationException)
        {
            // The record is then a candidate for every grain.
            return null;
        }
    }
}
