using System.Text;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Runtime.Tests.Journal;
using static Orleans.Doozer.Runtime.Tests.Journal.JournalTesting;

namespace Doozer.Silo.Tests;

/// <summary>Tests <c>--dump</c> and <c>doozerd recover</c> on a single node whose third write is damaged.</summary>
public sealed class IntactPrefixTests : IDisposable
{
    private const string Prefix = "/k/1 value-1\n/k/2 value-2\n";
    private readonly ScratchDirectory _scratch = new();

    public static TheoryData<string> Damages => ["flipped WAL", "truncated WAL", "flipped row", "missing row"];

    public void Dispose() => _scratch.Dispose();

    [Theory]
    [MemberData(nameof(Damages))]
    public async Task Dump_DamagedJournal_PrintsThePrefixOnlyOnRequest(string damage)
    {
        await CreateAsync(damage);
        var image = DiskImage.Read(_scratch.Path);

        var refusal = await Assert.ThrowsAsync<JournalException>(() => DumpAsync(acceptsPrefix: false));

        Assert.Contains("--intact-prefix", refusal.Message, StringComparison.Ordinal);
        Assert.Equal(Prefix, await DumpAsync(acceptsPrefix: true));
        Assert.True(image.IsIn(_scratch.Path));
    }

    [Theory]
    [MemberData(nameof(Damages))]
    public async Task Recover_DamagedJournal_UsesThePrefixOnlyOnRequestAndKeepsTheFiles(string damage)
    {
        await CreateAsync(damage);
        var image = DiskImage.Read(_scratch.Path);
        var identity = Directory.GetFiles(_scratch.Path, IdentityFile.Name).Select(File.ReadAllBytes).SingleOrDefault();

        await Assert.ThrowsAsync<JournalException>(() => RecoverAsync());
        await RecoverAsync("--intact-prefix");

        Assert.Equal(Prefix, await DumpAsync(acceptsPrefix: false));
        var kept = Directory.GetFiles(_scratch.Path, "damaged-*").Order(StringComparer.Ordinal).Select(File.ReadAllBytes);
        Assert.Equal(new[] { image.Database, identity, image.Wal }.OfType<byte[]>(), kept);
    }

    [Fact]
    public async Task Dump_DamagedSnapshot_ReportsThatThereIsNoPrefix()
    {
        await CreateAsync("missing row");
        Sql(_scratch.Path, "UPDATE snapshot SET checksum = 0");

        var refusal = await Assert.ThrowsAsync<JournalException>(() => DumpAsync(acceptsPrefix: true));

        Assert.Contains("has no intact prefix", refusal.Message, StringComparison.Ordinal);
    }

    private async Task CreateAsync(string damage)
    {
        var killed = await WriteAsync();
        var offset = killed.Wal.AsSpan().IndexOf("value-3"u8);
        switch (damage)
        {
            case "flipped WAL":
                (killed with { Wal = DiskImage.FlipBit(killed.Wal!, offset) }).Write(_scratch.Path);
                break;
            case "truncated WAL":
                (killed with { Wal = killed.Wal![..offset] }).Write(_scratch.Path);
                break;
            case "flipped row":
                Sql(_scratch.Path, "UPDATE log SET round = 3 WHERE id = 3");
                break;
            default:
                Sql(_scratch.Path, "DELETE FROM log WHERE id = 3");
                break;
        }
    }

    private async Task<DiskImage> WriteAsync()
    {
        await using var open = new OpenJournal(_scratch.Path, new() { CheckpointPages = 0 });
        var node = open.Directory.Node;
        var genesis = StateMachine.CreateGenesis(ControlFiles.Genesis("shop", node, "127.0.0.1:1", "host", "1"), new());
        var chunks = SnapshotCodec.Encode(genesis.CaptureAt(Slot.Zero), [new(new(1), new([node]))], 4096);
        await open.Directory.AdoptClusterAsync("old", default);
        await open.Journal.SaveSnapshotAsync("default", Slot.Zero, chunks, default);
        for (var slot = 1; slot <= 6; slot++)
        {
            var set = new Command(null, WriteKind.Set, $"/k/{slot}", Encoding.UTF8.GetBytes($"value-{slot}"), Revision.Clobber);
            var batch = BatchCodec.Encode([CommandCodec.Encode(set)]);
            await open.Journal.AppendAsync("default", Accept(slot, batch: batch), Decided(slot - 1));
        }

        return DiskImage.Read(_scratch.Path);
    }

    private async Task<string> DumpAsync(bool acceptsPrefix)
    {
        using var output = new MemoryStream();
        await StoppedNodeData.PrintAsync(_scratch.Path, null, acceptsPrefix, output, default);
        return Encoding.UTF8.GetString(output.ToArray());
    }

    private async Task RecoverAsync(params string[] options)
    {
        var parsed = SiloCommandLine.Create().Parse(["recover", "-d", _scratch.Path, .. options]);
        using var input = new StringReader("yes");
        await Recovery.RunAsync(SiloCommandLine.Read(parsed, TestSettings.Of()), input, NullLoggerFactory.Instance, default);
    }
}
