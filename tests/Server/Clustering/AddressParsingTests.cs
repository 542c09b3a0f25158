using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Clustering.Tests;

public sealed class AddressParsingTests
{
    // Each row gives the host and port for a client, for an option of doozerd and for a register. Null means rejected.
    [Theory]
    [InlineData("node:1", "node 1", "node 1", "node 1")]
    [InlineData("Node.Example.:065535", "Node.Example. 65535", "Node.Example. 65535", "Node.Example. 65535")]
    [InlineData("my_node:1", "my_node 1", "my_node 1", "my_node 1")]
    [InlineData("10.0.0.1:1", "10.0.0.1 1", "10.0.0.1 1", "10.0.0.1 1")]
    [InlineData("[::1]:1", "::1 1", "::1 1", "::1 1")]
    [InlineData("[node]:1", "node 1", "node 1", "node 1")]
    [InlineData("[fe80::1%eth0]:1", "fe80::1%eth0 1", "fe80::1%eth0 1", "fe80::1%eth0 1")]
    [InlineData("node", "node 8046", "node 8046", null)]
    [InlineData("[::1]", "::1 8046", "::1 8046", null)]
    [InlineData("::1", "::1 8046", "::1 8046", null)]
    [InlineData("::1:80", "::1:80 8046", "::1:80 8046", "::1 80")]
    [InlineData("[::1", null, "::1 8046", null)]
    [InlineData("[node:1", null, "node 1", "node 1")]
    [InlineData("[[::1]]:1", null, "::1 1", "::1 1")]
    [InlineData("::1]:1", "::1]:1 8046", "::1 1", "::1 1")]
    [InlineData("[a:b]", "a:b 8046", null, null)]
    [InlineData("a/b:1", "a/b 1", null, null)]
    [InlineData("", null, null, null)]
    [InlineData("[]", null, null, null)]
    [InlineData(":1", null, null, null)]
    [InlineData("node:", null, null, null)]
    [InlineData("node:0", null, null, null)]
    [InlineData("node:+1", null, null, null)]
    [InlineData("node:65536", null, null, null)]
    [InlineData("a b:1", null, null, null)]
    [InlineData("[::1]x", null, null, null)]
    public void Parse_EachForm_MatchesReleasedVersions(string text, string? client, string? option, string? register)
    {
        Assert.Equal(client, ServerAddress.TryParse(text, out var address) ? $"{address.Host} {address.Port}" : null);
        var error = ServerAddress.ParseNodeSetting(text, ServerAddress.DefaultPort, out address);
        Assert.Equal(option, error == AddressError.None ? $"{address.Host} {address.Port}" : null);
        Assert.Equal(register, RegisterAddress.TryParse(text, out var host, out var port) ? $"{host} {port}" : null);
    }

    [Theory]
    [InlineData("doozer:?ca=a:1&ca=[::1]:2", "a:1 [::1]:2")]
    [InlineData("doozer:?cn=x&ca=a:1", "a:1")]
    [InlineData("doozer:?ca=%5B::1%5D:2&&ca&sk=100%", "[::1]:2")]
    [InlineData("doozer:?ca=[fe80::1%eth0]:2", "[fe80::1%eth0]:2")]
    public void ParseUri_ValidUri_ReturnsItsAddresses(string uri, string expected) =>
        Assert.Equal(expected, string.Join(' ', RegisterAddress.ParseUri(uri)));

    [Theory]
    [InlineData("")]
    [InlineData("http://a")]
    [InlineData("doozer:?")]
    [InlineData("doozer:?ca=a")]
    [InlineData("doozer:?ca=a:0")]
    [InlineData("doozer:?ca=:1")]
    [InlineData("doozer:?ca=a:1,b:2")]
    public void ParseUri_InvalidUri_IsRejectedWithAMessage(string uri) =>
        Assert.EndsWith(".", Assert.Throws<FormatException>(() => RegisterAddress.ParseUri(uri)).Message, StringComparison.Ordinal);
}
