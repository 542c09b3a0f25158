using Microsoft.Win32.SafeHandles;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Tests the sync that replaces SQLite's own on Linux.</summary>
public sealed class WalSyncerTests : IDisposable
{
    private const int IoError = 5;
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    /// <summary>The disk is modeled as the WAL's contents at the last sync. The WAL restarts several times.</summary>
    [SkippableFact]
    public async Task Append_PowerFailsAfterEachCompletion_LosesNoVote()
    {
        Skip.IfNot(OperatingSystem.IsLinux());
        var (live, synced) = (_scratch.Below("live"), Array.Empty<byte>());
        await using var open = new OpenJournal(live, new JournalOptions { CheckpointPages = 4, SyncData = Record });

        for (var slot = 1; slot <= 12; slot++)
        {
            await open.Journal.AppendAsync("a", Accept(slot));

            var restarted = _scratch.Below($"restarted-{slot}");
            CopyDatabase(live, restarted);
            await File.WriteAllBytesAsync(Path.Combine(restarted, "journal.db-wal"), synced);
            await using var again = new OpenJournal(restarted);
            Assert.Equal(slot, again.Journal.Load("a").Slots().Length);
        }

        int Record(SafeFileHandle wal)
        {
            synced = File.ReadAllBytes($"/proc/self/fd/{wal.DangerousGetHandle()}");
            return 0;
        }
    }

    [SkippableFact]
    public async Task Append_SyncFailsOnce_FailsThisAndAllLaterWrites()
    {
        Skip.IfNot(OperatingSystem.IsLinux());
        var syncs = 0;
        await using var open = new OpenJournal(_scratch.Path, new JournalOptions { SyncData = _ => ++syncs == 3 ? IoError : 0 });
        Assert.Equal(1, syncs);
        await open.Journal.AppendAsync("a", Accept(1));

        var failure = await Assert.ThrowsAsync<JournalException>(() => open.Journal.AppendAsync("a", Accept(2)));

        Assert.Contains("the disk reports an I/O error", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<JournalException>(() => open.Journal.AppendAsync("a", Accept(3)));
        Assert.Equal(3, syncs);
    }
}
