using System.Security.Cryptography;
using System.Text;

namespace Orleans.Doozer.Streaming;

/// <summary>
/// Keeps a retried batch from the subscribers that had finished it. The file <c>ROOT/applied/QUEUE/NAME/handled</c> has one line
/// with the hash of each such grain, and lives as long as the batch's marks.
/// </summary>
/// <remarks>
/// It lists those that have finished instead of those that have failed, because a failed subscription can be replaced. It is
/// written before the move, because it may not fit beside a batch of 1 MiB, and is true whether or not that move follows.
/// </remarks>
internal sealed class HandledList(IDoozer doozer, StreamFiles files, StreamKeys keys)
{
    private const int HashBytes = 16;

    /// <summary>Determines whether a batch may have returned from <c>failed</c>. Other deliveries need no read.</summary>
    public static bool MayExist(DoozerStreamBatch batch) => StreamFiles.IsRewritten(batch.Path!, new(batch.FileRevision));

    /// <summary>Returns the answer that replaces a call, or null if the subscriber must get the batch.</summary>
    public async Task<Answer?> FindAnswerAsync(DoozerStreamBatch batch, GrainId subscriber, CancellationToken cancellationToken)
    {
        var list = await doozer.GetAsync(files.HandledListOf(batch.Path!), default, cancellationToken).ConfigureAwait(false);
        if (list is null || !AppliedMarks.BelongsTo(list, batch.Path!, new(batch.FileRevision)))
        {
            return null;
        }

        if (!TryParse(list, out var lines, out var problem))
        {
            return new(AnswerKind.Failed, $"{problem}; delete that file to deliver the batch to all subscribers again");
        }

        return lines.Contains(LineOf(subscriber)) ? Answer.Handled : null;
    }

    /// <summary>
    /// Adds grains to the list of a queued file, and returns false if one of the two files has changed meanwhile.
    /// </summary>
    public async Task<bool> TryAddAsync(DoozerEntry batch, IEnumerable<GrainId> finished, CancellationToken cancellationToken)
    {
        var path = files.HandledListOf(batch.Path);
        var list = await doozer.GetAsync(path, default, cancellationToken).ConfigureAwait(false);
        var lines = finished.Select(LineOf).ToHashSet();
        if (list is not null && AppliedMarks.BelongsTo(list, batch.Path, batch.Revision))
        {
            // An unreadable list stays, because its key may return. Each delivery reports it.
            if (!TryParse(list, out var earlier, out _) || lines.IsSubsetOf(earlier))
            {
                return true;
            }

            lines.UnionWith(earlier);
        }

        // A hash confirms a guess of the subscriber's key, which is usually that of the stream.
        var isSecret = keys.Encrypts || ValueCodec.IsEncrypted(batch.Value.Span);
        var text = Encoding.ASCII.GetBytes(string.Join('\n', lines.Order(StringComparer.Ordinal)));
        var transaction = new DoozerTransaction(
            [new(batch.Path, CompareKind.At, batch.Revision), new(path, CompareKind.At, list?.Revision ?? Revision.Missing)],
            [new(WriteKind.Set, path, keys.Codec.Encode(path, text, compress: false, isSecret))],
            []);
        return (await doozer.CommitAsync(transaction, null, cancellationToken).ConfigureAwait(false)).Succeeded;
    }

    private static string LineOf(GrainId grain) =>
        Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(grain.ToString())), 0, HashBytes);

    private bool TryParse(DoozerEntry list, out string[] lines, out string? problem)
    {
        try
        {
            var text = Encoding.ASCII.GetString(keys.Codec.Decode(list.Path, list.Value).Span);
            lines = text.Split('\n', StringSplitOptions.RemoveEmptyEntries);
            problem = null;
        }
        catch (ValueCodecException exception)
        {
            lines = [];
            problem = exception.Message;
        }

        return problem is null;
    }
}
