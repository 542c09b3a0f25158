using System.Text;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class ErrorTextTests
{
    [Theory]
    [InlineData("runs on \e[2Jweb\r\nError: \u009b1mß", "runs on  [2Jweb  Error:  1mß")]
    [InlineData("unknown 'doozer:?ca=a&sk=x'y&z'; try again", "unknown 'doozer:?ca=a&sk=***'; try again")]
    [InlineData("unknown: doozer:?sk=correct horse; see /a/sk=b", "unknown: doozer:?sk=***; see /a/sk=b")]
    [InlineData("/disk=1 lacks it (sk=), so check sk=", "/disk=1 lacks it (sk=), so check sk=")]
    public void WriteError_AnyText_PrintsOneLineWithoutControlsOrPasswords(string message, string expected)
    {
        using var error = new MemoryStream();

        new CliConsole(Stream.Null, Stream.Null, error).WriteError(message);

        Assert.Equal(expected + "\n", Encoding.UTF8.GetString(error.ToArray()));
    }

    [Theory]
    [InlineData("doozer://?ca=a:1&sk=hunter2")]
    [InlineData("ca=a:1&key=hunter2")]
    [InlineData("doozer://user:hunter2@a:1")]
    [InlineData("doozer:?sk=hunter2")]
    [InlineData("doozer:?ca=a:x&sk=hunter2")]
    [InlineData("doozer:?ca=a:1;sk=hunter2")]
    [InlineData("doozer:?ca=a:1,sk=my hunter2")]
    [InlineData("doozer:?ca=a:1?sk=hunter2")]
    [InlineData("doozer:?ca=a:1%26sk=hunter2")]
    public void Parse_MistypedUri_OmitsThePassword(string uri)
    {
        var ofClient = Assert.Throws<FormatException>(() => DoozerUri.Parse(uri));
        var ofRegister = Assert.Throws<FormatException>(() => RegisterAddress.ParseUri(uri));

        Assert.DoesNotContain("hunter2", ofClient.Message + ofRegister.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Parse_PasswordAppendedToAHost_KeepsItOutOfTheAddress()
    {
        var address = Assert.Single(DoozerUri.Parse("doozer:?ca=db1?sk=hunter2").Addresses);

        Assert.DoesNotContain("hunter2", address.ToString(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("doozer:?ca=a&sk=hunter2", "rev")]
    [InlineData("rev", "--timeout", "doozer:?ca=a&sk=hunter2")]
    public async Task Command_UriInPlaceOfAnotherArgument_MasksThePassword(params string[] arguments)
    {
        CommandResult result = await CommandRun.OfAsync(arguments);

        Assert.Contains("sk=***", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("hunter2", result.Error, StringComparison.Ordinal);
    }
}
