namespace Doozer.Silo.Tests;

/// <summary>Tests that doozerd never ignores a request for a restore or a recovery in its start command.</summary>
public sealed class RemovedOptionsTests
{
    [Theory]
    [InlineData("--restore backup", "'doozerd restore FILE'")]
    [InlineData("-d data --restore=backup", "'doozerd restore FILE'")]
    [InlineData("--section Orleans:Doozer --restore", "'doozerd restore FILE'")]
    [InlineData("-l db3:8046 -a db1:8046,db2:8046,db3:8046 --recover", "'doozerd recover'")]
    [InlineData("--yes NODE --recover --survivor copy", "'doozerd recover'")]
    [InlineData("--insecure --recover=true", "'doozerd recover'")]
    public void Option_InAStartCommand_IsRefusedAndNamesItsCommand(string arguments, string command)
    {
        var refusal = RemovedOptions.FindRefusal(SiloCommandLine.Create().Parse(arguments));

        Assert.Contains(command, refusal, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("-d restore")]
    [InlineData("restore backup -d data")]
    [InlineData("recover --yes NODE --survivor copy")]
    public void Command_WithoutThoseOptions_IsAccepted(string arguments)
    {
        var parsed = SiloCommandLine.Create().Parse(arguments);

        Assert.Empty(parsed.Errors);
        Assert.Null(RemovedOptions.FindRefusal(parsed));
    }

    [Theory]
    [InlineData("--yes NODE")]
    [InlineData("--survivor copy")]
    public void OptionOfARecovery_InAStartCommand_IsAnError(string arguments) =>
        Assert.NotEmpty(SiloCommandLine.Create().Parse(arguments).Errors);

    [Theory]
    [InlineData("DOOZER_RESTORE")]
    [InlineData("DOOZER_RECOVER")]
    public void Variable_NamedLikeTheOption_IsReportedAsUnknown(string name) =>
        Assert.Contains(TestSettings.Of((name, "true")).Warnings, warning => warning.Contains(name, StringComparison.Ordinal));
}
