using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>Tests a degraded disk on which votes can still be written.</summary>
public sealed class DiskProblemTests : IDisposable
{
    // The clock is stopped, because the journal also reports a slow commit as a problem.
    private static readonly JournalOptions Options = new() { CheckpointPages = 20, Time = new FakeTimeProvider() };
    private readonly ScratchDirectory _scratch = new();
    private long _slot;

    public void Dispose() => _scratch.Dispose();

    /// <summary>
    /// SQLite silently keeps pages that it cannot checkpoint in its WAL, which would grow until the disk is full.
    /// </summary>
    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Append_DatabaseFileCannotBeWritten_IsReportedAndStopsWhileTheWalIsSmall()
    {
        Skip.IfNot(OperatingSystem.IsLinux(), "only Linux has /proc");
        var fault = new TaskCompletionSource<JournalException>();
        await using var open = new OpenJournal(_scratch.Path, Options, fault.SetResult);
        await AppendAsync(open, 20);
        Assert.Null(open.Journal.Problem);

        Redirect(FileAccess.Read);
        await AppendAsync(open, 20);
        Assert.Contains("I/O error", open.Journal.Problem, StringComparison.Ordinal);

        Redirect(FileAccess.ReadWrite);
        await AppendAsync(open, 20);
        Assert.Null(open.Journal.Problem);

        Redirect(FileAccess.Read);
        await Assert.ThrowsAsync<JournalException>(() => AppendAsync(open, 2_000));
        Assert.Contains("I/O error", (await fault.Task).Message, StringComparison.Ordinal);
        Assert.InRange(new FileInfo(_scratch.Below("journal.db-wal")).Length, 1, 40 * 20 * 4096);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Append_AnotherProcessHoldsALongRead_IsReportedUntilTheReadEnds()
    {
        await using var open = new OpenJournal(_scratch.Path, Options);
        await AppendAsync(open, 1);
        using (var other = new SqliteConnection($"Data Source={_scratch.Below("journal.db")};Pooling=False"))
        {
            other.Open();
            using var reading = other.BeginTransaction(deferred: true);
            using var command = other.CreateCommand();
            (command.Transaction, command.CommandText) = (reading, "SELECT count(*) FROM log");
            command.ExecuteScalar();
            await AppendAsync(open, 400);
            Assert.Contains("Close that program", open.Journal.Problem, StringComparison.Ordinal);
        }

        await AppendAsync(open, 40);
        Assert.Null(open.Journal.Problem);
    }

    [Fact]
    public void Commit_DiskTakesSeconds_IsReportedDuringTheSyncAndForAWhileAfter()
    {
        var time = new FakeTimeProvider();
        var clock = new SyncLatency("data", time);
        clock.Begin();
        time.Advance(TimeSpan.FromSeconds(1));
        clock.End();
        Assert.Null(clock.Problem);

        clock.Begin();
        time.Advance(TimeSpan.FromSeconds(9));
        Assert.Matches("'data' .*not responded.* 9 s.*Check the disk", clock.Problem);
        Assert.Equal(TimeSpan.FromSeconds(9), clock.CommitTime);
        clock.End();
        Assert.Matches("'data' .*more than 2 s", clock.Problem);

        time.Advance(TimeSpan.FromSeconds(30));
        Assert.Null(clock.Problem);
    }

    [DllImport("libc", EntryPoint = "dup2")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static extern int Duplicate(int from, int to);

    private async Task AppendAsync(OpenJournal open, int times)
    {
        for (var i = 0; i < times; i++)
        {
            await open.Journal.AppendAsync("a", Accept(++_slot, batch: new byte[8_000]));
        }
    }

    private static string? TargetOf(string link)
    {
        try
        {
            return File.ResolveLinkTarget(link, false)?.FullName;
        }
        catch (IOException)
        {
            // Another test has closed it meanwhile.
            return null;
        }
    }

    /// <summary>Reopens the journal's file descriptor with the given access, so that its writes fail or succeed again.</summary>
    private void Redirect(FileAccess access)
    {
        var file = _scratch.Below("journal.db");
        using var other = File.OpenHandle(file, FileMode.Open, access, FileShare.ReadWrite);
        var own = (int)other.DangerousGetHandle();
        var found = Directory.GetFiles("/proc/self/fd").Where(link => TargetOf(link) == file)
            .Select(link => int.Parse(Path.GetFileName(link), System.Globalization.CultureInfo.InvariantCulture)).Where(number => number != own).ToList();
        Assert.NotEmpty(found);
        Assert.All(found, number => Assert.Equal(number, Duplicate(own, number)));
    }
}
