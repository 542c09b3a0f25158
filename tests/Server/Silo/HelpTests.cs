using System.CommandLine;
using System.Globalization;
using System.Text.RegularExpressions;

namespace Doozer.Silo.Tests;

/// <summary>Tests the help of doozerd and of its commands.</summary>
public sealed class HelpTests
{
    [Fact]
    public void Overview_EveryOptionAndCommand_IsInOneGroup()
    {
        var root = SiloCommandLine.Create();

        var help = HelpOf("--help");

        Assert.All(root.Options, option => AssertOneRow(help, option.Name));
        Assert.All(root.Subcommands, command => AssertOneRow(help, command.Name));
    }

    [Fact]
    public void CommandHelp_WithoutTheRequiredArguments_ListsItsOptions() =>
        Assert.All(SiloCommandLine.Create().Subcommands, command =>
        {
            var help = HelpOf(command.Name, "-h");

            Assert.StartsWith($"Usage: doozerd {command.Name} ", help, StringComparison.Ordinal);
            Assert.All(command.Options, option => AssertOneRow(help, option.Name));
        });

    [Theory]
    [InlineData("-timeout", "--timeout")]
    [InlineData("-pulse", "--pulse")]
    [InlineData("-fill", "--fill")]
    [InlineData("-hist", "--history")]
    [InlineData("--hist", "--history")]
    [InlineData("-tlscert", "--tlscert")]
    [InlineData("-tlskey", "--tlskey")]
    public void Option_InAnOldSpelling_IsReadButNotShown(string old, string name)
    {
        var parsed = SiloCommandLine.Create().Parse([old, "7"]);

        Assert.Equal("7", parsed.GetValue((Option<string>)RecoveryCommandLine.FindOption(parsed, name)));
        Assert.DoesNotMatch($@" {old}\b", HelpOf("--help"));
    }

    private static void AssertOneRow(string help, string name) =>
        Assert.Single(help.Split('\n'), line => Regex.IsMatch(line, $"^  (-[a-z], )?{name}[, ]"));

    private static string HelpOf(params string[] arguments)
    {
        using var output = new StringWriter(CultureInfo.InvariantCulture);
        var parsed = SiloCommandLine.Create().Parse(arguments);

        Assert.Empty(parsed.Errors);
        Assert.Equal(0, parsed.Invoke(new InvocationConfiguration { Output = output, EnableDefaultExceptionHandler = false }));
        return output.ToString();
    }
}
