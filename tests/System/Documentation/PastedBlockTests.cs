namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>
/// Pastes the blocks that replace local files, after a failure and twice. A script stands in for the programs, records its calls,
/// and fails for the subcommand in <c>FAILS</c>. Absolute paths become relative.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class PastedBlockTests : IAsyncLifetime, IDisposable
{
    private readonly ScratchDirectory _directory = new();

    public Task InitializeAsync() => PasteAsync("""
        mkdir -p out silo etc/orders etc/systemd/system usr/local/bin && touch calls silo/doozerd.service
        for name in doozer doozerd systemctl groupadd dotnet; do
          printf '#!/bin/sh\necho "$1" >>"$CALLS"; [ "$1" != "$FAILS" ] && echo "output-$$"\n' >out/$name && chmod +x out/$name
        done
        """);

    public Task DisposeAsync() => Task.CompletedTask;

    public void Dispose() => _directory.Dispose();

    [Theory]
    [InlineData("operations/embedded-silos", "Deploy a new version", "status", "restart")]
    [InlineData("operations/upgrade", "Rolling upgrade", "status", "restart")]
    [InlineData("operations/upgrade", "Rolling upgrade", "-v", "restart")]
    [InlineData("operations/security", "Secret files", "status", "restart")]
    [InlineData("reference/backups", "Read a backup", "dump", "load")]
    [InlineData("reference/backups", "Copy part of a store", "dump", "-a")]
    [InlineData("operations/repair-grain-state", "Correct a state", "get", "set")]
    [InlineData("operations/repair-grain-state", "Restore a grain from a backup", "rev", "load")]
    [InlineData("operations/repair-grain-state", "Restore a grain type", "-r", "load")]
    public async Task Section_AfterAFailedCommand_OmitsTheChange(string page, string heading, string failure, string change)
    {
        await RunAsync($"export FAILS={failure}\n{string.Concat(BlocksOf(page, heading))}");

        Assert.Contains(failure, Read("calls"));
        Assert.DoesNotContain(change, Read("calls"));
    }

    [Fact]
    public async Task Installation_PastedAgain_KeepsTheSettings()
    {
        var block = BlocksOf("operations/deployment", "systemd")[0];

        await PasteAsync(block, "echo DOOZER_SECRET=old >etc/doozerd.env", block);

        Assert.Equal(["DOOZER_SECRET=old"], Read("etc/doozerd.env"));
    }

    [Fact]
    public async Task Upgrade_PastedAgain_KeepsThePreviousProgram()
    {
        var block = BlocksOf("operations/upgrade", "Rolling upgrade")[0];

        await PasteAsync("echo old >usr/local/bin/doozerd", block, block);

        Assert.Equal(["old"], Read("usr/local/bin/doozerd.previous"));
    }

    [Fact]
    public async Task SecretFile_PastedAgain_KeepsTheSecret()
    {
        var block = BlocksOf("operations/security", "Secret files")[0]
            .Replace("doozer-secret", "$(id -g)", StringComparison.Ordinal);

        await PasteAsync("echo DOOZER_SECRET=old >etc/doozerd.env", block, block);

        Assert.Equal(["old"], Read("etc/doozer.secret"));
    }

    [Fact]
    public async Task SecretRotation_OutOfOrderAndPastedAgain_DropsTheOldSecretLast()
    {
        var steps = Array.ConvertAll(
            BlocksOf("operations/security", "Secret rotation"),
            block => $"DOOZER_SECRET_FILE=etc/orders/secret\nNEW=new\n{block}");
        await PasteAsync("printf old >etc/orders/secret");

        await FailAsync(steps[0].Replace("NEW=new", "", StringComparison.Ordinal), steps[1], steps[2]);
        await PasteAsync(steps[0], steps[0]);
        await FailAsync(steps[2]);
        Assert.Equal(["old", "new"], Read("etc/orders/secret"));
        await PasteAsync(steps[1], steps[1], steps[0]);
        Assert.Equal(["new", "old"], Read("etc/orders/secret"));
        await PasteAsync(steps[2], steps[2]);
        Assert.Equal(["new"], Read("etc/orders/secret"));
    }

    [Fact]
    public async Task KeyRotation_AfterAFailureAndPastedAgain_PromotesOneNewKey()
    {
        var steps = Array.ConvertAll(BlocksOf("guides/secrets", "Rotate a key"), block => $"sleep() {{ :; }}\n{block}");
        await PasteAsync("echo old >shop.key && echo older >>shop.key");

        await FailAsync($"export FAILS=secret\n{steps[0]}", steps[1]);
        await PasteAsync(steps[0], steps[0], steps[1]);
        await FailAsync(steps[1]);

        Assert.Matches(@"^output-\d+ old older$", string.Join(' ', Read("shop.key")));
    }

    [Fact]
    public async Task LocalCluster_PastedAgain_KeepsTheSecretAndSignalsEachProcessOnce()
    {
        var start = BlocksOf("guides/embedding", "Run a cluster")[0];
        var stop = "kill() { echo $# >>signaled; }\n" + BlocksOf("guides/embedding", "Stop the cluster")[0];
        await PasteAsync($"{start}wait");
        var secret = Read("cluster/secret");

        await FailAsync(start);
        await PasteAsync(stop, stop);

        Assert.Equal(secret, Read("cluster/secret"));
        Assert.Equal(["3", "0"], Read("signaled"));
    }

    private static string[] BlocksOf(string page, string heading) =>
    [
        .. Manual.Blocks(Manual.Section($"docs/{page}.md", heading), "sh").Select(block =>
            block.Replace("/etc/", "etc/", StringComparison.Ordinal).Replace("/usr/", "usr/", StringComparison.Ordinal)),
    ];

    private string[] Read(string file) =>
        File.ReadAllText(_directory.Below(file)).Split('\n', StringSplitOptions.RemoveEmptyEntries);

    private async Task PasteAsync(params string[] blocks)
    {
        foreach (var block in blocks)
        {
            var result = await RunAsync(block);
            Assert.True(result.ExitCode == 0, $"{block}: {result}");
        }
    }

    private async Task FailAsync(params string[] blocks)
    {
        foreach (var block in blocks)
        {
            Assert.True((await RunAsync(block)).ExitCode != 0, $"{block} succeeded");
        }
    }

    private Task<ProgramResult> RunAsync(string block) => Programs.RunAsync(
        "/bin/bash", ["-c", $"cd {_directory.Path} || exit\nexport PATH=$PWD/out:/usr/bin:/bin CALLS=$PWD/calls\n{block}"]);
}
