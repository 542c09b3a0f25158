using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Tests;

public sealed class CommandHintTests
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
}
