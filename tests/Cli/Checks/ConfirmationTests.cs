using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

/// <summary>A surprising deletion asks at a terminal, and needs --force in a script.</summary>
public sealed class ConfirmationTests : GatewayTest
{
    private const string Prune = "import - --prefix /config/ --prune";
    private const string Setting = "/config/billing/Limit";
    private const string Versions = ControlPaths.VersionedDirectories;

    [Theory]
    [InlineData($"{Prune} --dry-run", Setting, "n\n", 0, false)]
    [InlineData($"rm {Versions}", Versions, null, 2, false)]
    [InlineData($"rm --force {Versions}", Versions, null, 0, true)]
    [InlineData($"rm {Versions}", Versions, "Yes\r\n", 0, true)]
    [InlineData($"rm {Versions}", Versions, "n\n", 2, false)]
    [InlineData($"rm --force {Versions}", Versions, "n\n", 0, true)]
    [InlineData($"del {Versions} -1", Versions, "n\n", 2, false)]
    public async Task Command_DeletesEverything_WarnsAndFollowsTheAnswer(
        string command, string path, string? answer, int exitCode, bool isDeleted)
    {
        await RunAsync("versions", "add", "/config");
        Store.Set(Setting, "2");
        var run = new CommandRun { Answer = answer };

        CommandResult result = await run.RunAsync(["-a", Uri, .. command.Split(' ')], [.. "Limit=3"u8]);

        Assert.StartsWith("doozer: warning: ", result.Error, StringComparison.Ordinal);
        Assert.Equal((exitCode, isDeleted), (result.ExitCode, Store.Current.GetEntry(path) is null));
    }

    [Theory]
    [InlineData("--prune")]
    [InlineData("--prune", "--force")]
    public async Task Prune_KeepsNoFile_IsRefusedAndNamesItsOwnOption(params string[] options)
    {
        Store.Set(Setting, "2");

        CommandResult result = await ImportAsync("Limit=3", ["--prefix", "/config", .. options]);

        Assert.Equal((2, "2"), (result.ExitCode, Store.Current.GetEntry(Setting)?.Text));
        Assert.Contains("--prune-all", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Prune_KeepsNoFile_PrintsACommandThatUndoesIt()
    {
        await ImportAsync(string.Concat(Enumerable.Range(0, 100).Select(index => $"shop__{index}=1\n")), "--prefix", "/config");
        string before = (await RunAsync("dump", "/config/**")).Output;

        CommandResult result = await ImportAsync("Limit=3", "--prefix", "/config", "--prune-all");
        string undo = result.Error.Split("to undo the import: doozer ")[1].TrimEnd();
        await CommandRun.OfAsync([.. undo.Split(' ').Select(word => word.Trim('\''))]);

        Assert.Equal("imported into /config: 1 new, 0 changed, 0 unchanged, 100 deleted\n", result.Output);
        Assert.Equal(before, (await RunAsync("dump", "/config/**")).Output);
    }

    [Fact]
    public async Task Prune_KeepsOneFile_DoesNotWarn()
    {
        await ImportAsync("A=1\nB=1", "--prefix", "/config");

        CommandResult result = await ImportAsync("A=2", "--prefix", "/config", "--prune", "--overwrite");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }
}
