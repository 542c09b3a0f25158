using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;

namespace Doozer.Cli.Verbs;

/// <summary>Selects the files that <c>doozer delall --older-than</c> deletes, and counts why the others are kept.</summary>
/// <param name="cutoffMs">The Unix time in milliseconds before which a file must have been written last.</param>
/// <param name="isForced">Whether the providers' long-lived files are selected too.</param>
internal sealed class AgeFilter(long cutoffMs, bool isForced)
{
    private int _newer;
    private int _undated;
    private int _longLived;
    private int _inUse;
    private int _oversized;

    /// <summary>Gets or sets the number of selected files that were written before they could be deleted.</summary>
    internal int Rewritten { get; set; }

    internal bool Selects(SnapshotFile file)
    {
        // A storage's record is no data, and is rewritten only when a class or a setting changes.
        if (!isForced && OrleansFiles.IsStorageRecord(file.Path))
        {
            return false;
        }

        if (file.TimeMs == 0)
        {
            _undated++;
            return false;
        }

        if (file.TimeMs >= cutoffMs)
        {
            _newer++;
            return false;
        }

        if (!isForced && OrleansFiles.IsLongLived(file.Path))
        {
            _longLived++;
            return false;
        }

        return true;
    }

    /// <summary>Judges selected files together with their guards, because a grain is as old as its newest state.</summary>
    internal bool Selects(Deletion deletion)
    {
        if (deletion.Guards.Any(guard => guard.TimeMs == 0 || guard.TimeMs >= cutoffMs))
        {
            _inUse += deletion.Files.Length;
            return false;
        }

        if (deletion.Parts > DoozerTransaction.MaxParts)
        {
            _oversized += deletion.Files.Length;
            return false;
        }

        return true;
    }

    /// <summary>Returns a text such as "; kept 3 newer; kept 1 without a time", which is empty if no file was kept.</summary>
    internal string DescribeKept()
    {
        (int Count, string Reason)[] kept =
        [
            (_newer, "newer"),
            (Rewritten, "written meanwhile"),
            (_undated, "without a time"),
            (_longLived, "of reminders, membership, PubSubStore, streams or keys (--force deletes them)"),
            (_inUse, "of grains with a newer or undated state"),
            (_oversized, "of grains with too many states for one transaction (delete those without --older-than)"),
        ];
        return string.Concat(kept.Where(group => group.Count > 0).Select(group => $"; kept {group.Count} {group.Reason}"));
    }
}
