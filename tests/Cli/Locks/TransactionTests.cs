using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Doozer.Cli.Tests.Locks;

/// <summary>
/// Tests exact-revision writes, txn, lease and locks against a real gateway. Its store starts with six revisions.
/// </summary>
public sealed class TransactionTests : IAsyncLifetime
{
    private GatewayHost _host = null!;

    public async Task InitializeAsync() => _host = await GatewayHost.StartAsync();

    public async Task DisposeAsync() => await _host.DisposeAsync();

    [Theory]
    [InlineData("add /f", 1, "Error: /f already exists, at revision 7\n")]
    [InlineData("set /f 6", 1, "Error: /f is at revision 7, not 6\n")]
    [InlineData("set /f 8", 1, "Error: /f is at revision 7, not 8\n")]
    [InlineData("set /gone 8", 1, "Error: /gone does not exist; to create it, give 0 as its revision\n")]
    [InlineData("del /gone 8", 1, "Error: /gone does not exist\n")]
    [InlineData("set /d 0", 2, "Error: ISDIR: /d is a directory; 'doozer find /d' lists its files\n")]
    [InlineData("set /d -1", 2, "Error: ISDIR: /d is a directory; 'doozer find /d' lists its files\n")]
    [InlineData("set /f/x 0", 2, "Error: NOTDIR: a part of /f/x is a file, not a directory\n")]
    [InlineData("set /f 7", 0, "")]
    [InlineData("set /f -1", 0, "")]
    [InlineData("del /f 7", 0, "")]
    [InlineData("del /gone -1", 0, "")]
    [InlineData("touch /f", 0, "")]
    [InlineData("touch /new", 0, "")]
    public async Task Write_ComparesExactly(string line, int exitCode, string error)
    {
        _host.Store.Set("/f", "v");
        _host.Store.Set("/gone", "v");
        _host.Store.Delete("/gone");
        _host.Store.Set("/d/x", "v");

        CommandResult result = await RunAsync("w", line);

        Assert.Equal((exitCode, error), (result.ExitCode, result.Error));
    }

    [Theory]
    [InlineData("if /f is old value\nif /g missing\nif /f exists\nif /f at 7", 0, "then 9\n/f 8 5\n new \n/q d 1\n/g missing\n")]
    [InlineData("if /f is old", 1, "else 8\n/f missing\n/q missing\n/g missing\n")]
    public async Task Transaction_FromText_IsExecuted(string conditions, int exitCode, string output)
    {
        _host.Store.Set("/f", "old value");

        CommandResult result = await RunAsync(
            $"# a comment\n\n{conditions}\nset /f  new \nappend /q job\nelse\ndel /f\nread /f\nread /q\nread /g\n", "txn");

        Assert.Equal((exitCode, output, ""), (result.ExitCode, result.Output, result.Error));
    }

    /// <summary>The input has CRLF line endings, a byte order mark and indented lines.</summary>
    [Fact]
    public async Task Transaction_SavedByNotepad_GivesTheSameResult()
    {
        _host.Store.Set("/f", "old");

        CommandResult result = await RunAsync("\ufeffif /f is old\r\n  \r\n  set /f blue\r\nelse\r\ndel /f\r\n", "txn");

        Assert.Equal((0, "then 8\n", ""), (result.ExitCode, result.Output, result.Error));
        Assert.Equal("blue", _host.Store.Current.GetEntry("/f")?.Text);
    }

    [Theory]
    [InlineData("set", "line 1 is not a valid transaction statement")]
    [InlineData("get /f", "line 1 is not a valid transaction statement")]
    [InlineData("del /f\nif /f at x", "line 2 is not a valid transaction statement")]
    [InlineData("if /f", "line 1 is not a valid transaction statement")]
    [InlineData("else\nelse", "line 2 is not a valid transaction statement")]
    [InlineData("set-file /f /no/such/file", "cannot read the file")]
    [InlineData("del x", "BAD_PATH")]
    [InlineData("set\u00a0/f\u00a0blue", "no-break space; separate its words with ordinary spaces")]
    [InlineData("set /key -----BEGIN\nhunter2\n", "line 2 is not a valid transaction statement; nothing was changed; a multi-line value needs set-file")]
    public async Task Transaction_InvalidInput_IsReportedAndNothingIsApplied(string text, string expected)
    {
        CommandResult result = await RunAsync(text, "txn");

        Assert.Equal((2, ""), (result.ExitCode, result.Output));
        Assert.Contains(expected, result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Error, StringComparison.Ordinal);
        Assert.Equal(6, _host.Store.Current.Revision.Value);
    }

    [Fact]
    public async Task LocksAndLeases_AreListedAndRevoked()
    {
        Assert.Equal("", (await RunAsync("", "locks")).Output + (await RunAsync("", "lease")).Output);
        _host.Store.Set("/ctl/lease/00000000000000ff", "5000 host app");
        _host.Store.Set("/lock/a%20b/0000000000000008", "2026-12-17T21:00:00Z host app");
        _host.Store.Set("/lock/a%20b/0000000000000009", "2026-12-17T21:00:01Z other");
        _host.Store.Set("/lock/c/shared/0000000000000010", "2026-12-17T21:00:02Z reader");
        _host.Store.Set("/semaphore/c/0000000000000011", "2026-12-17T21:00:03Z one");

        Assert.Equal(
            """
            LOCK  STATE           ASKED                 OWNER     FILE
            a b   holds           2026-12-17T21:00:00Z  host app  /lock/a%20b/0000000000000008
            a b   waits           2026-12-17T21:00:01Z  other     /lock/a%20b/0000000000000009
            c     shares          2026-12-17T21:00:02Z  reader    /lock/c/shared/0000000000000010
            c     holds or waits  2026-12-17T21:00:03Z  one       /semaphore/c/0000000000000011

            """, (await RunAsync("", "locks")).Output);
        Assert.Equal(
            """
            LEASE             LEFT   OF  OWNER
            00000000000000ff   5.0  5.0  host app

            """, (await RunAsync("", "lease")).Output);
        Assert.Equal((0, ""), ((await RunAsync("", "lease end 00000000000000ff")).ExitCode, (await RunAsync("", "lease")).Output));
        CommandResult again = await RunAsync("", "lease end 00000000000000ff");
        Assert.Equal((1, "Error: there is no lease 00000000000000ff; 'doozer lease' lists them\n"), (again.ExitCode, again.Error));
    }

    private Task<CommandResult> RunAsync(string input, string line) =>
        CommandRun.WithInputAsync(input, ["-a", $"doozer:?ca={_host.Address}", .. line.Split(' ')]);
}
