using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>
/// Reads and writes the files in which a storage records how its states are stored. They only protect against a mistake, so a silo
/// that is denied access to one, or finds no room for it, continues without it.
/// </summary>
internal sealed partial class RecordFiles(IDoozer doozer, string root, ValueCodec codec, ILogger logger)
{
    // Each repetition follows another silo's write of the same record.
    private const int MaxAttempts = 10;

    public string Root => root;

    public ValueCodec Codec => codec;

    public ILogger Logger => logger;

    /// <summary>Reads a record, and commits the change that a function chooses for it, unless the record has changed.</summary>
    public async Task UpdateAsync(string path, Func<DoozerEntry?, DoozerWrite?> decide)
    {
        try
        {
            for (var attempt = 0; attempt < MaxAttempts; attempt++)
            {
                var file = await doozer.GetAsync(path).ConfigureAwait(false);
                if (decide(file) is not { } write || await TryCommitAsync(write, file).ConfigureAwait(false))
                {
                    return;
                }
            }
        }
        catch (DoozerException refusal) when (refusal.LacksRoom || refusal.Code == DoozerErrorCode.AccessDenied)
        {
            ReportUnused(path, refusal.Message);
            return;
        }

        throw new DoozerUnavailableException($"{path} changed during each of {MaxAttempts} attempts to update it; try again later");
    }

    public void ReportUnused(string path, string cause) => LogUnused(logger, path, cause);

    private async Task<bool> TryCommitAsync(DoozerWrite write, DoozerEntry? file)
    {
        try
        {
            var transaction = DoozerTransaction.OfOne(write, file?.Revision ?? Revision.Missing, CompareKind.At);
            return (await doozer.CommitAsync(transaction).ConfigureAwait(false)).Succeeded;
        }
        catch (DoozerOutcomeUnknownException)
        {
            // The next read shows the outcome. The caller would take this exception for that of its state.
            return false;
        }
    }

    [LoggerMessage(6, LogLevel.Information,
        "This silo does not keep {Path}, which detects a renamed member or a lost encryption setting: {Cause}")]
    private static partial void LogUnused(ILogger logger, string path, string cause);
}
