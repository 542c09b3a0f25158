using System.Text.Json;

namespace Orleans.Doozer;

/// <summary>
/// Keeps a pass from replacing what an application wrote. The marker is a state in the target. It shows that only passes have
/// written there, as long as it is not sealed and no further silo has joined.
/// </summary>
internal sealed class CopyMarker
{
    private readonly CopyScope _scope;
    private readonly List<string> _silos;
    private readonly Lazy<Task> _stored;
    private readonly CancellationToken _cancellationToken;
    private RawRecord _record;

    private CopyMarker(CopyScope scope, RawRecord record, List<string> silos, CancellationToken cancellationToken)
    {
        _scope = scope;
        _record = record;
        _silos = silos;
        _cancellationToken = cancellationToken;
        _stored = new(() => WriteAsync(isSealed: false));
    }

    /// <summary>Reads the target's marker.</summary>
    /// <param name="scope">The sides.</param>
    /// <param name="silos">The addresses of all application silos in the target's membership table.</param>
    /// <param name="cancellationToken">Cancels this and all later calls.</param>
    public static async Task<CopyMarker> ReadAsync(CopyScope scope, List<string> silos, CancellationToken cancellationToken) =>
        new(scope, await ReadAsync(scope, scope.Target, cancellationToken).ConfigureAwait(false), silos, cancellationToken);

    /// <summary>Returns how many of the records that the caller counts for a list are markers.</summary>
    public static async Task<int> CountAsync(CopyScope scope, KeyList list, CancellationToken cancellationToken)
    {
        if (!list.Storages.Contains(scope.MarkerStorage))
        {
            return 0;
        }

        var marker = await ReadAsync(scope, list.Side, cancellationToken).ConfigureAwait(false);
        return marker.Bytes is null ? 0 : 1;
    }

    /// <summary>Stops the pass if its source is a copy that no last pass has filled.</summary>
    public static async Task CheckSourceAsync(CopyScope scope, CancellationToken cancellationToken)
    {
        if (scope.Storages.Count == 0 || scope.Copy.AcceptSource)
        {
            return;
        }

        var record = await ReadAsync(scope, scope.Source, cancellationToken).ConfigureAwait(false);
        if (IsSealed(record))
        {
            return;
        }

        if (record.Bytes is not null || scope.Copy.RequireFinishedSource)
        {
            throw new CopyException(
                CopyProblemKind.UnfinishedSource,
                "No last pass has filled the source, so the target may have newer data. To abandon the move, start the silos on "
                    + "the target without a pass. Only if the source has all the data, set AcceptSource=true.");
        }
    }

    /// <summary>Stops the pass unless it may write to the target.</summary>
    public void RequireWritable(bool hasRecords)
    {
        var marker = Parse();
        var side = _scope.Target.Side;

        // An application that has written to the target has left rows in its table. Another table hides a running silo.
        var needsSilos = marker is null ? hasRecords : marker.IsSealed && marker.ClusterId != side.ClusterId;
        if (needsSilos && _silos.Count == 0 && !side.IsEmbedded)
        {
            throw new CopyException(
                CopyProblemKind.UnknownCluster,
                $"The target has data, but no silo with the ClusterId '{side.ClusterId}' has run there. Set the ClusterId that "
                    + "its silos used last. If their rows were deleted, start and stop one silo.");
        }

        if (!_scope.Copy.Overwrite && DescribeUse(marker, hasRecords) is { } use)
        {
            throw new CopyException(
                CopyProblemKind.TargetInUse,
                $"Nothing was copied, because {use}. If the application has moved to the target, there is nothing to do. Only "
                    + "if the source has the newer data, as after an early start of the new silos, add 'overwrite' to one "
                    + "command, or set Overwrite in your own ProviderCopy. That discards what differs in the target.");
        }
    }

    /// <summary>Stores the marker, once. Every write to the target waits for this.</summary>
    public Task StoreAsync() => _stored.Value;

    public async Task SealAsync()
    {
        await StoreAsync().ConfigureAwait(false);
        await WriteAsync(isSealed: true).ConfigureAwait(false);
    }

    private static StateKey KeyOf(CopyScope scope) => new(scope.MarkerStorage, MarkerFormat.Grain, MarkerFormat.Name);

    private static Task<RawRecord> ReadAsync(CopyScope scope, ProviderHost side, CancellationToken cancellationToken) =>
        CopyException.RequireAsync(
            $"read the marker in the {side.Role}",
            () => side[scope.MarkerStorage].ReadAsync(KeyOf(scope), cancellationToken),
            cancellationToken);

    private static bool IsSealed(RawRecord record)
    {
        try
        {
            return record.Bytes is not null
                && JsonSerializer.Deserialize(record.Bytes, MarkerJson.Default.MarkerRecord) is { IsSealed: true };
        }
        catch (JsonException)
        {
            // An invalid marker does not show that the copy has finished, which the caller reports.
            return false;
        }
    }

    private MarkerRecord? Parse()
    {
        try
        {
            return _record.Bytes is { } bytes ? JsonSerializer.Deserialize(bytes, MarkerJson.Default.MarkerRecord) : null;
        }
        catch (JsonException exception)
        {
            throw new CopyException(
                CopyProblemKind.TargetInUse,
                $"The target's {KeyOf(_scope)} is not a valid marker: {exception.Message} Delete it, and set Overwrite.");
        }
    }

    private string? DescribeUse(MarkerRecord? marker, bool hasRecords)
    {
        if (marker is null)
        {
            return hasRecords ? "the target has data that no copy wrote, or SkippedStorages has changed" : null;
        }

        if (marker.IsSealed)
        {
            return "a last pass has already completed the move to this target";
        }

        return _silos.Except(marker.Silos).FirstOrDefault() is { } silo
            ? $"the silo {silo} has joined the target since the previous pass"
            : null;
    }

    private async Task WriteAsync(bool isSealed)
    {
        var marker = new MarkerRecord(isSealed, _scope.Target.Side.ClusterId, _silos);
        var bytes = JsonSerializer.SerializeToUtf8Bytes(marker, MarkerJson.Default.MarkerRecord);
        try
        {
            _record = await _scope.Target[_scope.MarkerStorage].WriteAsync(KeyOf(_scope), _record, bytes, _cancellationToken)
                .ConfigureAwait(false);
        }
        catch (Exception exception) when (CopyException.IsProviderFailure(exception, _cancellationToken))
        {
            var kind = TargetStores.LacksRoom(exception) ? CopyProblemKind.StoreFull : CopyProblemKind.ProviderFailed;
            throw new CopyException(kind, CopyException.Describe("write the marker to the target", exception));
        }
    }
}
