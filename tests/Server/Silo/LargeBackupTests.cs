using System.IO.Compression;
using Orleans.Doozer.KeyStore;

namespace Doozer.Silo.Tests;

/// <summary>Tests the commands that read a backup, in a process with a heap of 96 MiB.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class LargeBackupTests : IDisposable
{
    private readonly ScratchDirectory _directory = new();

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData(1)]
    [InlineData(10)]
    public async Task VerifyAndDump_AnyNumberOfStores_NeedTheMemoryOfAFew(int stores)
    {
        var file = WriteArchive(stores, storeMiB: 15);

        var verified = await RunAsync("verify", file);
        var dumped = await RunAsync("dump", file, "/small", "--store", "store0");

        Assert.Equal((0, "", stores), (verified.ExitCode, verified.Error, verified.Output.Count(character => character == '\n')));
        Assert.Equal(new(0, "/small\n", ""), dumped);
    }

    [Fact]
    public async Task Verify_StoreExpandsBeyondTheMemory_IsRefusedWithItsSize()
    {
        var result = await RunAsync("verify", WriteArchive(stores: 1, storeMiB: 200));

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains("expands to at least 200 MiB", result.Error, StringComparison.Ordinal);
    }

    private static Task<ProgramResult> RunAsync(params string[] arguments) => Programs.RunAsync(
        Programs.Doozerd, arguments, environment: new Dictionary<string, string> { ["DOTNET_GCHeapHardLimit"] = "0x6000000" });

    private static Command Set(string path, byte[] value) => new(null, WriteKind.Set, path, value, Revision.Clobber);

    /// <summary>Writes a compressed archive, as a user's ZIP program would.</summary>
    private string WriteArchive(int stores, int storeMiB)
    {
        var value = new byte[1 << 20];
        var files = Enumerable.Range(0, storeMiB).Select(number => Set($"/large/{number}", value));
        var view = StateMachine.CreateGenesis([Set("/small", []), .. files], new()).Current;
        var file = _directory.Below("backup");
        using var archive = ZipFile.Open(file, ZipArchiveMode.Create);
        for (var store = 0; store < stores; store++)
        {
            using var content = archive.CreateEntry($"store{store}.backup", CompressionLevel.Fastest).Open();
            foreach (var chunk in Backup.Encode(view, Glob.Everything))
            {
                content.Write(chunk);
            }
        }

        return file;
    }
}
