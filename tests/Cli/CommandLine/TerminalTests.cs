using System.Text;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

public sealed class TerminalTests : GatewayTest
{
    private const string Hostile = "a\e]0;title\a\e[2Jb";

    [Theory]
    [InlineData("tab\tline\r\nGröße 😀 \\\n", "tab\tline\r\nGröße 😀 \\\n")]
    [InlineData("shown\rhidden\b\0\u007f", @"shown\x0dhidden\x08\x00\x7f")]
    [InlineData("\u009b2J\u202eabc", @"\xc2\x9b2J\xe2\x80\xaeabc")]
    public void Escape_Text_KeepsOnlyWhatATerminalDisplays(string text, string expected) =>
        Assert.Equal(expected, TerminalText.Escape(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public void Escape_InvalidUtf8_ShowsItsBytes() => Assert.Equal(@"\x9bA\xe2\x80", TerminalText.Escape([0x9b, 0x41, 0xe2, 0x80]));

    [SkippableTheory]
    [InlineData("get /leader/x")]
    [InlineData("wait /leader/x")]
    [InlineData("leader x")]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Command_PrintsAValue_EscapesItOnlyOnATerminal(string line)
    {
        Skip.IfNot(OperatingSystem.IsLinux() && File.Exists("/usr/bin/script"), "util-linux's script provides the terminal");
        Store.Set("/leader/x", Hostile);
        string command = $"{ShellWord.Of(Programs.Doozer)} {line}";

        ProgramResult terminal = await Programs.RunAsync("/usr/bin/script", ["-qec", command, "/dev/null"], uri: Uri);
        ProgramResult pipe = await Programs.RunAsync("/usr/bin/script", ["-qec", $"{command} | cat", "/dev/null"], uri: Uri);

        Assert.Contains(@"a\x1b]0;title\x07\x1b[2Jb", terminal.Output, StringComparison.Ordinal);
        Assert.Contains(Hostile, pipe.Output, StringComparison.Ordinal);
    }
}
