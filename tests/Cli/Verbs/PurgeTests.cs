using Doozer.Cli.Tests.Support;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests;

/// <summary>Tests what the commands show after <c>doozer versions purge</c>.</summary>
public sealed class PurgeTests : IAsyncLifetime
{
    private GatewayHost _host = null!;
    private long _plain;

    private SingleNodeStore Store => _host.Store;

    public async Task InitializeAsync()
    {
        _host = await GatewayHost.StartAsync();
        Store.WallMs = new DateTimeOffset(2026, 6, 1, 12, 0, 0, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Store.Set("/app/port", "1");
        _plain = Store.Set("/app/secret/db", "hunter2");
        Store.WallMs += 120_000;
        Store.Delete("/app/secret/db");
        Store.Set("/app/port", "2");
    }

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Theory]
    [InlineData("-r REV get /app/secret/db")]
    [InlineData("-r REV dump /**")]
    [InlineData("-r REV export /app")]
    [InlineData("-r REV wait /app/secret/*")]
    [InlineData("rollback /app --to REV")]
    [InlineData("rollback /app --to 2026-06-01T12:01Z", "is not known")]
    public async Task Command_BeforeThePurgeOfADeletedFile_FailsAndChangesNothing(string command, string cause = "purged")
    {
        Assert.Equal(0, (await RunAsync("versions purge /app/secret --force")).ExitCode);
        var purged = Store.Current.Revision;

        CommandResult result = await RunAsync(command.Replace("REV", $"{_plain}", StringComparison.Ordinal));

        Assert.NotEqual(0, result.ExitCode);
        Assert.Contains(cause, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Output + result.Error, StringComparison.Ordinal);
        Assert.Equal(purged, Store.Current.Revision);
    }

    [Fact]
    public async Task Log_AfterAPurge_ListsOnlyTheOtherFiles()
    {
        await RunAsync("versions purge /app/secret/db --force");

        CommandResult log = await RunAsync("log /app/**");

        Assert.Equal(["/app/port", "/app/port"], log.Output.TrimEnd().Split('\n').Select(line => line.Split(' ')[4]));
    }

    [Fact]
    public async Task Log_ExistingFileWasPurged_PrintsItsLastChangeInOrder()
    {
        long[] revisions = [Store.Set("/shop/flag", "1"), Store.Set("/shop/password", "new"), Store.Set("/shop/flag", "2")];
        await RunAsync("versions purge /shop/password --force");

        CommandResult log = await RunAsync("log /shop/**");

        Assert.Equal(
            revisions.OrderDescending().Select(revision => $"{revision}"),
            log.Output.TrimEnd().Split('\n').Select(line => line.Split(' ')[1]));
    }

    [Theory]
    [InlineData("find /shop", 3)]
    [InlineData("ls /shop/shared", 3)]
    [InlineData("ls /shop/shared", 200)]
    public async Task Listing_AFileHasOutlivedItsPurge_IsUnchanged(string command, int files)
    {
        long before = Enumerable.Range(0, files).Max(number => Store.Set($"/shop/shared/{number}", "ann, bob"));
        CommandResult expected = await RunAsync($"-r {before} {command}");
        Store.Set("/shop/shared/1", "bob");
        await RunAsync("versions purge /shop/shared/1 --force");

        CommandResult listed = await RunAsync($"-r {before} {command}");

        Assert.Equal((0, expected.Output), (listed.ExitCode, listed.Output));
    }

    [Fact]
    public async Task Purge_PathIsPersonalData_LeavesItInNoFile()
    {
        await RunAsync("versions purge /app/secret --force");

        Assert.DoesNotContain(
            Store.Current.Walk(Glob.Everything), file => (file.Path + file.Text).Contains("secret", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Purge_MistypedPath_Fails() =>
        Assert.Equal(ExitCode.NoFile, (await RunAsync("versions purge /app/secrets --force")).ExitCode);

    private Task<CommandResult> RunAsync(string command) =>
        CommandRun.OfAsync(["-a", $"doozer:?ca={_host.Address}", .. command.Split(' ')]);
}
