using Doozer.Cli.CommandLine;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

public sealed class CommandHintTests : GatewayTest
{
    [Theory]
    [InlineData("doozer:?ca=127.0.0.1:8046", false, null, "doozer")]
    [InlineData("doozer:?ca=127.0.0.1:8046", true, null, "doozer -a 'doozer:?ca=127.0.0.1:8046'")]
    [InlineData("doozer:?ca=a:1&ca=[::1]:2", false, null, "doozer -a 'doozer:?ca=a:1&ca=[::1]:2'")]
    [InlineData("doozer:?%73k=hunter2&ca=a:1", true, null, "doozer -a 'doozer:?ca=a:1'")]
    [InlineData("doozer:?sk=hunter2&ca=a:1", false, null, "doozer")]
    [InlineData("doozer:?cn=it's", true, "doozer:?ca=b:1&sk=hunter2", "doozer -a 'doozer:?cn=it%27s' -b 'doozer:?ca=b:1'")]
    public void Program_ForACluster_RepeatsItWithoutItsPassword(string uri, bool isOption, string? boot, string expected) =>
        Assert.Equal(expected, new OptionValues(uri, boot, 0, default) { HasUri = isOption, HasBootUri = isOption }.Program);

    [Theory]
    [InlineData("doozer:?ca=a:1&sk=x", "see 'doozer du /a'", "see 'doozer -a \"doozer:?ca=a:1\" --store s du /a'")]
    [InlineData("doozer:?cn=$(x)", "('doozer du')", "('doozer -a \"doozer:?cn=%24%28x%29\" --store s du')")]
    [InlineData("doozer:?ca=a:1", "run 'doozer help du' or 'doozer -h'", "run 'doozer help du' or 'doozer -h'")]
    [InlineData("doozer:?ca=a:1", "run 'doozerd recover'", "run 'doozerd recover'")]
    [InlineData("no URI", "see 'doozer du'", "see 'doozer du'")]
    public void Address_MessageWithASuggestion_AddsTheClusterAndTheStore(string uri, string message, string expected) =>
        Assert.Equal(expected, CommandHint.Address(message, new(uri, null, 0, default) { HasUri = true, Store = "s" }));

    [Fact]
    public async Task Command_NodeRejectsIt_SuggestsACommandForTheSameCluster()
    {
        Store.Set("/d/x", "1");

        CommandResult result = await RunAsync("--store", "default", "set", "/d", "-1", "v");

        Assert.Contains($"'doozer -a \"{Uri}\" --store default find /d'", result.ExactError, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Grain_NotFound_SuggestsASearchInTheSameCluster()
    {
        CommandResult result = await RunAsync("grain", "cart/k7");

        Assert.Contains($"run: doozer -a '{Uri}' log '/grain/", result.ExactError, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("db", "run: doozer -a 'URI' leader db\n")]
    [InlineData("it's $(x)", "run: doozer -a 'URI' leader 'it'\\''s $(x)'\n")]
    [InlineData("a\tb", "'doozer -a \"URI\" locks' shows the holder\n")]
    [InlineData("doozer status", "'doozer -a \"URI\" locks' shows the holder\n")]
    public async Task Elect_TimesOut_SuggestsOnlyACommandThatAddressesTheSameElection(string name, string ending)
    {
        Store.Set($"{LockFile.PathOf(LockQueueFiles.ElectionPrefix + name)}/{1:d16}", "another process");

        CommandResult result = await RunAsync("elect", "-t", "0", name, "--", "true");

        Assert.EndsWith(ending, result.ExactError.Replace(Uri, "URI", StringComparison.Ordinal), StringComparison.Ordinal);
    }

    [SkippableTheory]
    [InlineData("")]
    [InlineData("/var/lib/my data")]
    [InlineData("it's $(echo x) `echo y` \\ \" *")]
    [InlineData("[::1]:8046")]
    [InlineData("~")]
    public async Task ShellWord_PastedIntoAShell_IsOneUnchangedArgument(string text)
    {
        Skip.If(OperatingSystem.IsWindows(), "it needs a POSIX shell");

        ProgramResult result = await Programs.RunAsync("sh", ["-c", $"printf '<%s>' {ShellWord.Of(text)}"]);

        Assert.Equal($"<{text}>", result.Output);
    }
}
