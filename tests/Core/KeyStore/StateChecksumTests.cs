using System.Runtime.InteropServices;
using Orleans.Doozer.Consensus;
using static Orleans.Doozer.KeyStore.Tests.Commands;

namespace Orleans.Doozer.KeyStore.Tests;

public sealed class StateChecksumTests
{
    private readonly StateMachine _machine = NewMachine(requests: 20, wholeStates: 100);

    public StateChecksumTests() =>
        _machine.Apply(Set("/ctl/node/A/format", "6"), Set("/ctl/node/A/addr"), ControlFiles.VersionConfiguration());

    [Fact]
    public void Checksum_RandomChanges_EqualsThatOfTheRestoredState()
    {
        var random = new Random(1);
        var sums = new HashSet<ulong>();
        for (var i = 1; i <= 300; i++)
        {
            var path = random.GetItems(["/a", "/b/c", "/config/a", "/config/b/c"], 1)[0];
            var request = Request(i, since: _machine.Applied.Value);
            _machine.Apply(random.Next(10) switch
            {
                0 => Set(ControlPaths.PurgedVersions, "/config/b", request: request),
                < 4 => Delete(path, request: request),
                _ => Set(path, $"{i}", request: request) with { Author = $"user{i % 3}" },
            });

            Assert.Equal(_machine.Checksum, Reload(_machine, _machine.Applied).Checksum);
            Assert.True(sums.Add(_machine.Checksum));
        }
    }

    [Fact]
    public void Encode_AnyByteOfAFileChanged_CompletesNoSnapshotOrBackup()
    {
        _machine.Apply(Set("/a", "value"));
        var content = _machine.Current.WalkFiles("/a").Single().File.Content;
        for (var i = 0; i < content.Length; i++)
        {
            FlipBit(content[i..]);
            Assert.Throws<InvariantViolationException>(() => _machine.CaptureAt(_machine.Applied).Bytes());
            FlipBit(content[i..]);
        }

        FlipBit(content[^1..]);
        AssertNoBackup(_machine.Current);
    }

    [Fact]
    public void Encode_ValueOfAVersionChanged_CompletesNoBackup()
    {
        _machine.Apply(Set("/config/a", "old"), Set("/config/a", "new"));

        FlipBit(_machine.Current.Versions.Table.Index.ByPath[^1].Previous!.Value);

        AssertNoBackup(_machine.Current);
    }

    [Fact]
    public void Encode_ValueInTheHistoryChanged_CompletesNoBackupOfItsRevision()
    {
        var revision = _machine.ApplyOne(Set("/a", "old")).Revision;
        var old = _machine.Current.Get("/a").Value;
        _machine.Apply(Set("/a", "new"));

        FlipBit(old);

        Assert.True(_machine.History.TryGetView(revision, out var past));
        AssertNoBackup(past);
        Assert.Single(Backup.Encode(_machine.Current, Glob.Everything));
    }

    [Fact]
    public void Encode_RememberedResultChanged_CompletesNoSnapshot()
    {
        _machine.Apply(Set("/a", request: Request(1)));
        var state = _machine.CaptureAt(_machine.Applied);
        var entries = state.Requests.First.Entries;

        entries[0] = entries[0] with { Outcome = entries[0].Outcome with { Revision = new(99) } };

        Assert.Throws<InvariantViolationException>(state.Bytes);
    }

    [Fact]
    public void Terms_OfAWrite_AllocateNothing()
    {
        var file = new StoredFile(new byte[1000], new(1));
        AddTerms();

        var before = GC.GetAllocatedBytesForCurrentThread();
        AddTerms();

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

        void AddTerms() => _machine.Checksums.Add(new(16), StateChecksum.OfFile("/a", file) + StateChecksum.OfRequest(default));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(100)]
    [InlineData(12_288)]
    public void RecentChecksums_OneNodeLags_HaveACommonSlot(int lag)
    {
        var ahead = new RecentChecksums();
        var behind = new RecentChecksums();
        for (var slot = 1; slot < 20_000; slot++)
        {
            ahead.Add(new(slot), 0);
            behind.Add(new(Math.Max(0, slot - lag)), 0);
        }

        Assert.Contains(ahead.Read().Slots.Intersect(behind.Read().Slots), slot => slot > 0);
    }

    [Theory]
    [InlineData(true, MismatchStage.Adopted)]
    [InlineData(false, MismatchStage.ReloadDue)]
    public void MismatchPolicy_SecondMismatch_AdoptsOnlyIfTheReloadedStateWasWrongToo(bool wasWrong, MismatchStage expected)
    {
        var policy = new MismatchPolicy();
        policy.OnMismatch(drift: 7, hasIntactJournal: true);
        policy.OnLoaded(wasWrong ? [7] : []);

        policy.OnMismatch(drift: 7, hasIntactJournal: true);

        Assert.Equal(expected, policy.Stage);
    }

    [Fact]
    public void MismatchPolicy_LoadsThatNoMismatchCaused_DoNotCountAsFailedReloads()
    {
        var policy = new MismatchPolicy();
        for (var load = 0; load < 3; load++)
        {
            policy.OnLoaded([7]);
        }

        policy.OnMismatch(drift: 8, hasIntactJournal: true);

        Assert.Equal(MismatchStage.ReloadDue, policy.Stage);
    }

    [Fact]
    public void MismatchPolicy_DriftKeepsChanging_StopsReloadingUntilALoadMatches()
    {
        var policy = new MismatchPolicy();
        for (ulong drift = 1; drift <= 3; drift++)
        {
            policy.OnMismatch(drift, hasIntactJournal: true);
            Assert.Equal(MismatchStage.ReloadDue, policy.Stage);
            policy.OnLoaded([drift]);
        }

        policy.OnMismatch(drift: 4, hasIntactJournal: true);
        Assert.Equal(MismatchStage.Adopted, policy.Stage);

        policy.OnLoaded([]);
        policy.OnMismatch(drift: 3, hasIntactJournal: true);
        Assert.Equal(MismatchStage.ReloadDue, policy.Stage);
    }

    private static void FlipBit(ReadOnlyMemory<byte> bytes) => MemoryMarshal.AsMemory(bytes).Span[0] ^= 1;

    // The backup has one chunk, so the last chunk must not be returned before the failure.
    private static void AssertNoBackup(StoreView view) =>
        Assert.Throws<InvariantViolationException>(() => Backup.Encode(view, Glob.Everything).First());
}
