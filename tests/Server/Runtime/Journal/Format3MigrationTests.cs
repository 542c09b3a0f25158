using System.IO.Compression;
using System.Text;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Orleans.Doozer.Runtime.Tests.Journal;

/// <summary>
/// Format3.zip holds the data directories of a three-node cluster of commit e18b6ce after kill -9, and the files that it listed
/// last. The base snapshots are at slots 0, 2589 and 1855. The log has writes below /ctl and deletes that today's rules judge
/// differently.
/// </summary>
public sealed class Format3MigrationTests : IDisposable
{
    private const string Store = "default";
    private const string Votes = "votes-00000001.log";
    private readonly ScratchDirectory _scratch = new();

    public Format3MigrationTests() =>
        ZipFile.ExtractToDirectory(Path.Combine(AppContext.BaseDirectory, "Journal", "Format3.zip"), _scratch.Path);

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [InlineData("node1", "V2KONB4NLY57QCS5", 0)]
    [InlineData("node2", "CG5CSDM4W5M6HXWU", 2589)]
    [InlineData("node3", "UXDFFZZPNREILDW5", 1855)]
    public async Task Open_Format3_KeepsIdentityVotesFilesAndRevisions(string name, string node, long truncated)
    {
        var votes = Directory.GetFiles(_scratch.Below(name), "votes-*").ToDictionary(path => path, File.ReadAllBytes);
        await using var open = new OpenJournal(_scratch.Below(name));

        Assert.Equal((node, "3d0dddce56cad28999ede7c6c22875fc"), (open.Directory.Node.Value, open.Directory.ClusterId));
        Assert.NotNull(open.Journal.GetRecord("register"));
        Assert.Equal(name == "node1", open.Journal.GetRecord("founder") is not null);
        var state = open.Journal.Load(Store);
        Assert.Equal((new Ballot(1, NodeId.Parse("V2KONB4NLY57QCS5")), truncated), (state.Promised, state.TruncatedTo.Value));
        Assert.Equal((truncated + 1, 2735), (state.Slots()[0], state.Slots()[^1]));
        Assert.Equal(2734, state.DecidedTo.Value);
        AssertFiles(Replay(open.Journal));
        Assert.All(votes, file => Assert.Equal(file.Value, File.ReadAllBytes(file.Key)));
    }

    [Fact]
    public async Task Replay_FromDifferentSnapshots_ReachesTheSameState()
    {
        var states = new HashSet<string>();
        foreach (var name in (string[])["node1", "node2", "node3"])
        {
            await using var open = new OpenJournal(_scratch.Below(name));
            var machine = Replay(open.Journal);

            // The encoding includes the hash of the log and the outcome of every request.
            states.Add(Convert.ToHexString(
                [.. SnapshotCodec.Encode(machine.CaptureAt(machine.Applied), []).SelectMany(chunk => chunk)]));
        }

        Assert.Single(states);
    }

    [Fact]
    public async Task Open_AfterACrashAtAnyStep_HasEverything()
    {
        var (directory, crashes) = (_scratch.Below("node2"), new List<string>());
        Assert.True(Format3Migration.Run(directory, () => crashes.Add(Capture(directory, $"crash{crashes.Count}"))));

        // The last step links the old database to its new name, renames the new one, and removes the subdirectory.
        crashes.Add(Capture(crashes[^2], "linked"));
        File.Copy(Path.Combine(crashes[^1], "journal.db"), Path.Combine(crashes[^1], Format3Migration.BackupName));
        crashes.Add(Capture(directory, "renamed"));
        Directory.CreateDirectory(Path.Combine(crashes[^1], Format3Migration.WorkName));

        Assert.Equal(10, crashes.Count);
        foreach (var crash in crashes)
        {
            await using var open = new OpenJournal(crash);
            AssertFiles(Replay(open.Journal));
            Assert.True(File.Exists(Path.Combine(crash, Format3Migration.BackupName)));
            Assert.False(Directory.Exists(Path.Combine(crash, Format3Migration.WorkName)));
        }
    }

    [Fact]
    public async Task Open_MigratedAndWrittenTo_IsNotMigratedAgain()
    {
        await using (var first = new OpenJournal(_scratch.Below("node2")))
        {
            await first.Journal.AppendAsync(Store, Promise(7), Accept(2736, round: 7));
        }

        await using var open = new OpenJournal(_scratch.Below("node2"));

        Assert.Equal((7, 2736), (open.Journal.Load(Store).Promised.Round, open.Journal.Load(Store).Slots()[^1]));
    }

    [Fact]
    public async Task Backup_MovedBack_IsAWholeJournalOfFormat3()
    {
        var directory = _scratch.Below("node2");
        DataDirectory.Open(directory).Dispose();

        File.Move(Path.Combine(directory, Format3Migration.BackupName), Path.Combine(directory, "journal.db"), overwrite: true);

        Assert.Equal(3, Sql(directory, "PRAGMA user_version"));
        await using var open = new OpenJournal(directory);
        AssertFiles(Replay(open.Journal));
    }

    [Fact]
    public async Task Open_LastVoteIsTorn_KeepsTheVotesBeforeIt()
    {
        Flip(content => Array.FindLastIndex(content, value => value != 0));

        await using var open = new OpenJournal(_scratch.Below("node2"));

        Assert.Equal(2734, open.Journal.Load(Store).Slots()[^1]);
    }

    [Theory]
    [InlineData(20, $"header({Votes})")]
    [InlineData(40, $"vote({Votes}, offset 32)")]
    public void Open_VoteFileIsDamaged_IsRefused(int offset, string record)
    {
        Flip(_ => offset);

        AssertRefused("node2", record);
    }

    [Fact]
    public void Open_VoteFileIsShorterThanRecorded_IsRefused()
    {
        var path = Path.Combine(_scratch.Below("node3"), "votes-00000002.log");
        File.WriteAllBytes(path, File.ReadAllBytes(path)[..1000]);

        AssertRefused("node3", "vote(votes-00000002.log");
    }

    [Fact]
    public void Open_VoteFileIsMissing_IsRefused()
    {
        File.Delete(Path.Combine(_scratch.Below("node2"), Votes));

        AssertRefused("node2", Votes);
    }

    [Theory]
    [InlineData("DELETE FROM record WHERE name = 'identity/votes'", $"'identity/votes') of {Votes}")]
    [InlineData("DELETE FROM acceptor", "acceptor(number 0)")]
    [InlineData("UPDATE acceptor SET round = 0", "acceptor(store 'default')")]
    [InlineData("UPDATE snapshot SET checksum = 1", "snapshot(store 'default'")]
    public void Open_DatabaseIsDamaged_IsRefused(string change, string record)
    {
        Sql(_scratch.Below("node2"), change);

        AssertRefused("node2", record);
    }

    private static StateMachine Replay(SqliteJournal journal)
    {
        var machine = StateMachine.Restore(SnapshotCodec.Decode(journal.LoadSnapshot(Store)!.Value.Chunks), new());
        foreach (var entry in journal.Load(Store).Entries)
        {
            machine.Apply(entry.Slot, entry.Batch);
        }

        return machine;
    }

    private void AssertFiles(StateMachine machine) => Assert.Equal(
        File.ReadAllLines(_scratch.Below("files.txt")),
        machine.Current.Walk(Glob.Everything).Select(
            file => $"{file.Path}={Encoding.UTF8.GetString(file.Value.Span)}@{file.Revision}"));

    private void AssertRefused(string name, string record)
    {
        var error = Assert.Throws<JournalException>(() => DataDirectory.Open(_scratch.Below(name)));

        Assert.Contains(record, error.Message, StringComparison.Ordinal);
        Assert.Equal(3, Sql(_scratch.Below(name), "PRAGMA user_version"));
    }

    private void Flip(Func<byte[], int> offset)
    {
        var path = Path.Combine(_scratch.Below("node2"), Votes);
        var content = File.ReadAllBytes(path);
        content[offset(content)] ^= 1;
        File.WriteAllBytes(path, content);
    }

    /// <summary>Copies what a crash would leave of a directory.</summary>
    private string Capture(string directory, string name)
    {
        var copy = _scratch.Below(name);
        foreach (var path in Directory.GetFiles(directory, "*", SearchOption.AllDirectories))
        {
            var target = Path.Combine(copy, Path.GetRelativePath(directory, path));
            Directory.CreateDirectory(Path.GetDirectoryName(target)!);
            File.Copy(path, target);
        }

        return copy;
    }
}
