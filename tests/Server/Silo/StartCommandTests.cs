namespace Doozer.Silo.Tests;

/// <summary>Tests that doozerd never ignores a request for a restore or a recovery in its start command.</summary>
public sealed class StartCommandTests
{
    [Theory]
    [InlineData("--restore backup")]
    [InlineData("--insecure --recover")]
    [InlineData("--yes NODE")]
    [InlineData("--survivor copy")]
    public void Parse_OptionOfARestoreOrARecovery_IsAnError(string arguments) =>
        Assert.NotEmpty(SiloCommandLine.Create().Parse(arguments).Errors);

    [Theory]
    [InlineData("DOOZER_RESTORE")]
    [InlineData("DOOZER_RECOVER")]
    public void Variable_NamedLikeTheCommand_IsReportedAsUnknown(string name) =>
        Assert.Contains(TestSettings.Of((name, "true")).Warnings, warning => warning.Contains(name, StringComparison.Ordinal));
}
