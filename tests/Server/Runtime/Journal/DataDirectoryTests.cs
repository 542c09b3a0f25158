using System.Runtime.Versioning;
using System.Diagnostics;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

public sealed class DataDirectoryTests : IDisposable
{
    private readonly ScratchDirectory _scratch = new();

    public void Dispose() => _scratch.Dispose();

    [Fact]
    public void Open_FirstTime_GeneratesAPersistentIdentity()
    {
        var path = _scratch.Below("deep/node");
        string first;
        using (var directory = DataDirectory.Open(path))
        {
            first = directory.Node.Value;
            Assert.Equal(16, first.Length);
            Assert.Null(directory.ClusterId);
        }

        using var again = DataDirectory.Open(path);
        using var other = DataDirectory.Open(_scratch.Below("other"));
        Assert.Equal(first, again.Node.Value);
        Assert.NotEqual(first, other.Node.Value);
    }

    /// <summary>The operator created the directory, and an earlier version wrote world-readable files.</summary>
    [SkippableFact]
    [UnsupportedOSPlatform("windows")]
    public async Task Files_InAWorldReadableDirectory_AreOwnerOnly()
    {
        Skip.If(OperatingSystem.IsWindows(), "it has no such modes");
        for (var start = 0; start < 2; start++)
        {
            await using var open = new OpenJournal(_scratch.Path);
            await open.Directory.AdoptClusterAsync("c", default);
            var files = Directory.GetFiles(_scratch.Path);
            Assert.Contains(files, file => file.EndsWith("-wal", StringComparison.Ordinal));
            Assert.All(files, file => Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(file)));
            File.SetUnixFileMode(Path.Combine(_scratch.Path, "journal.db"), UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.OtherRead);
        }
    }

    /// <summary>Another user with write access could use a link to make root overwrite or create a system file.</summary>
    [SkippableTheory]
    [InlineData("lock", true)]
    [InlineData("lock", false)]
    [InlineData("journal.db", true)]
    [InlineData("journal.db", false)]
    [InlineData("journal.db-wal", true)]
    [InlineData("journal.db-wal", false)]
    [InlineData("journal.db-shm", false)]
    [InlineData("journal.db-journal", false)]
    public void Open_WithALinkForAFile_RefusesAndLeavesTheTargetUntouched(string name, bool exists)
    {
        Skip.If(OperatingSystem.IsWindows(), "links need rights there");
        var directory = _scratch.Below("node");
        Directory.CreateDirectory(directory);
        var victim = _scratch.Below("victim");
        if (exists)
        {
            File.WriteAllText(victim, "precious");
        }

        File.CreateSymbolicLink(Path.Combine(directory, name), victim);
        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(directory));

        Assert.Contains($"'{Path.Combine(directory, name)}' is a link", error.Message, StringComparison.Ordinal);
        Assert.Equal(exists ? "precious" : null, File.Exists(victim) ? File.ReadAllText(victim) : null);
    }

    [UnixFact("file modes")]
    [UnsupportedOSPlatform("windows")]
    public void Open_NewDirectory_IsOwnerOnly()
    {
        using var directory = DataDirectory.Open(_scratch.Below("node"));

        Assert.Equal(
            UnixFileMode.UserRead | UnixFileMode.UserWrite | UnixFileMode.UserExecute, File.GetUnixFileMode(directory.Path));
    }

    [UnixFact("unprivileged links")]
    public void Journal_WithALinkForItsBound_RefusesAndCreatesNoTarget()
    {
        File.CreateSymbolicLink(_scratch.Below(BoundFile.Name), _scratch.Below("victim"));

        var error = Assert.Throws<JournalException>(() => new BoundFile(_scratch.Path));

        Assert.Contains("is a link", error.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(_scratch.Below("victim")));
    }

    /// <summary>Markers, identity files and backups are all written in this way.</summary>
    [SkippableTheory]
    [InlineData("marker", true)]
    [InlineData("marker", false)]
    [InlineData("marker.tmp", true)]
    [InlineData("marker.tmp", false)]
    public void DurableWrite_WithALinkForAFile_LeavesTheTargetUntouched(string name, bool exists)
    {
        Skip.If(OperatingSystem.IsWindows(), "creating a link requires a privilege on Windows");
        var victim = _scratch.Below("victim");
        if (exists)
        {
            File.WriteAllText(victim, "precious");
        }

        File.CreateSymbolicLink(_scratch.Below(name), victim);
        DurableFile.Write(_scratch.Below("marker"), "new");

        Assert.Equal("new", File.ReadAllText(_scratch.Below("marker")));
        Assert.Equal(exists ? "precious" : null, File.Exists(victim) ? File.ReadAllText(victim) : null);
    }

    [Fact]
    public async Task AdoptCluster_Once_StaysAndRefusesAnother()
    {
        var cluster = DataDirectory.NewClusterId();
        Assert.Equal(32, cluster.Length);
        await using (var open = new OpenJournal(_scratch.Path))
        {
            await open.Directory.AdoptClusterAsync(cluster, default);
            await open.Directory.AdoptClusterAsync(cluster, default);
        }

        using var again = DataDirectory.Open(_scratch.Path);
        Assert.Equal(cluster, again.ClusterId);
        var error = await Assert.ThrowsAsync<JournalException>(() => again.AdoptClusterAsync("other", default));
        Assert.StartsWith($"This data directory belongs to cluster {cluster}", error.Message, StringComparison.Ordinal);
        Assert.Equal(cluster, again.ClusterId);
    }

    [Fact]
    public async Task AdoptCluster_WhileTheJournalIsBusy_DoesNotBlockAndTheFirstWins()
    {
        await using (var open = new OpenJournal(_scratch.Path))
        {
            using var go = new ManualResetEventSlim();
            open.Journal.Append("a", [Accept(1)], _ => go.Wait(TestTimeout));

            var first = open.Directory.AdoptClusterAsync("c1", default);
            var second = open.Directory.AdoptClusterAsync("c2", default);
            Assert.False(first.IsCompleted || second.IsCompleted);
            Assert.Null(open.Directory.ClusterId);

            go.Set();
            await first.WaitAsync(TestTimeout);
            Assert.Equal("c1", open.Directory.ClusterId);
            await Assert.ThrowsAsync<JournalException>(() => second.WaitAsync(TestTimeout));
        }

        Assert.Equal(1, Sql(_scratch.Path, "SELECT count(*) FROM identity WHERE name = 'cluster' AND value = 'c1'"));
        Assert.Equal(1, Sql(_scratch.Path, "SELECT count(*) FROM identity WHERE name = 'node' AND length(value) = 16"));
    }

    [Fact]
    public void Open_Twice_IsRefusedAndNamesTheHolder()
    {
        using (DataDirectory.Open(_scratch.Path))
        {
            var error = Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));

            // Windows does not allow reading the process ID from the locked file.
            var holder = OperatingSystem.IsWindows() ? "another process" : $"this process already (pid {Environment.ProcessId})";
            Assert.Contains(holder, error.Message, StringComparison.Ordinal);
            Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));
        }

        DataDirectory.Open(_scratch.Path).Dispose();
    }

    [Fact]
    public async Task Dispose_BeforeItsJournal_KeepsTheLockUntilTheJournalIsClosed()
    {
        var open = new OpenJournal(_scratch.Path);
        open.Directory.Dispose();
        Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));

        await open.Journal.DisposeAsync();

        DataDirectory.Open(_scratch.Path).Dispose();
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Open_HeldByAnotherProcess_NamesItsPid()
    {
        const string Script = """
            import fcntl, os, sys
            file = open(sys.argv[1], 'w')
            fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            file.write(str(os.getpid())); file.flush()
            print('held', flush=True); sys.stdin.read()
            """;
        using var child = StartPython(Script, _scratch.Below("lock"));
        Assert.Equal("held", child.StandardOutput.ReadLine());

        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));

        Assert.Contains("in use by another process (pid ", error.Message, StringComparison.Ordinal);
        Assert.False(File.Exists(_scratch.Below("journal.db")));
        child.Kill();
        child.WaitForExit();
        DataDirectory.Open(_scratch.Path).Dispose();
    }

    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public void Open_HeldByUs_KeepsAnotherProcessOut()
    {
        const string Script = """
            import fcntl, sys
            file = open(sys.argv[1], 'r+')
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
                print('taken')
            except BlockingIOError:
                print('refused by ' + file.read().strip())
            """;
        using var directory = DataDirectory.Open(_scratch.Path);

        using var child = StartPython(Script, _scratch.Below("lock"));

        Assert.Equal($"refused by {Environment.ProcessId}", child.StandardOutput.ReadLine());
        child.WaitForExit();
    }

    [Fact]
    public void Open_PathIsAFile_ReportsIt()
    {
        File.WriteAllText(_scratch.Below("file"), "");
        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Below("file")));
        Assert.Contains("is a file. Specify a directory.", error.Message, StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("/proc/doozer-data")]
    [InlineData("file/below")]
    public void Open_DirectoryCannotBeCreated_ReportsIt(string path)
    {
        Skip.If(path.StartsWith("/proc", StringComparison.Ordinal) && !OperatingSystem.IsLinux(), "only Linux has /proc");
        File.WriteAllText(_scratch.Below("file"), "");

        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(Path.Combine(_scratch.Path, path)));

        Assert.Contains("cannot be created or written", error.Message, StringComparison.Ordinal);
        Assert.Contains("write permission", error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("PRAGMA user_version=6", "newer version", "format 6", "uses 5")]
    [InlineData("PRAGMA user_version=2", "doozer -a doozer:?ca=OLD-NODE dump '/**' | doozer -a doozer:?ca=NEW-NODE load")]
    [InlineData("PRAGMA application_id=7", "is not the database of a node")]
    [InlineData("UPDATE record SET value = CAST('AAAAAAAAAAAAAAAA' AS BLOB) WHERE name = 'identity/node'", "record(name 'identity/node')")]
    [InlineData("UPDATE record SET checksum = checksum + 1 WHERE name = 'identity/cluster'", "record(name 'identity/cluster')")]
    [InlineData("DELETE FROM record WHERE name = 'identity/node'", "the node's identity, is missing")]
    public async Task Open_UntrustedDatabase_IsRefusedWithTheReason(string change, params string[] facts)
    {
        await using (var open = new OpenJournal(_scratch.Path))
        {
            await open.Directory.AdoptClusterAsync("c1", default);
        }

        Sql(_scratch.Path, change);

        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));
        Assert.All(facts, fact => Assert.Contains(fact, error.Message, StringComparison.Ordinal));
        Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));
    }

    [Fact]
    public void Open_DatabaseIsGarbage_IsRefused()
    {
        File.WriteAllText(_scratch.Below("journal.db"), new string('x', 5_000));
        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Path));
        Assert.Contains("is damaged", error.Message, StringComparison.Ordinal);
        Assert.Contains(JournalErrors.ReplaceNodeAdvice, error.Message, StringComparison.Ordinal);
    }

    [UnixFact("unprivileged links")]
    public void Open_WithALinkForAnUnfinishedMove_RefusesAndMovesNothing()
    {
        DataDirectory.Open(_scratch.Below("node")).Dispose();
        var victim = Directory.CreateDirectory(_scratch.Below("victim"));
        Directory.CreateSymbolicLink(_scratch.Below("node/damaged-copy.moving"), victim.FullName);

        Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Below("node")));
        Assert.Empty(victim.GetFiles());
    }

    private static Process StartPython(string script, string argument)
    {
        try
        {
            return Process.Start(new ProcessStartInfo("python3", ["-c", script, argument])
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
            })!;
        }
        catch (System.ComponentModel.Win32Exception)
        {
            throw new SkipException("python3, which acts as the other process, is not installed");
        }
    }
}
