using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Checks that each port of a node with a secret gives unauthenticated clients at most an error message.</summary>
[Collection(PrivateTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class UnauthenticatedClientTests(PrivateNode shared)
{
    [Theory]
    [InlineData(PortProbe.Doozer, Handshake.Wanted)]
    [InlineData(PortProbe.Silo, "")]
    [InlineData(PortProbe.Register, Handshake.Wanted)]
    [InlineData(PortProbe.Gateway, "")]
    public async Task Port_CallerWithoutSecret_GetsAtMostAnExplanation(int offset, string expected)
    {
        var answer = await PortProbe.ProbeAsync(shared.Node, offset, null);

        Assert.Contains(expected, answer, StringComparison.Ordinal);
        Assert.InRange(answer.Length, 0, expected.Length == 0 ? 0 : expected.Length + 100);
    }

    [Theory]
    [InlineData(PortProbe.Doozer)]
    [InlineData(PortProbe.Silo)]
    [InlineData(PortProbe.Register)]
    [InlineData(PortProbe.Gateway)]
    public async Task Port_CallerWithAnotherSecret_GetsNothing(int offset) =>
        Assert.Empty(await PortProbe.ProbeAsync(shared.Node, offset, ClusterIdentity.FromSecret(ClusterSecret.Create())));

    [Theory]
    [InlineData(PortProbe.Silo)]
    [InlineData(PortProbe.Register)]
    [InlineData(PortProbe.Gateway)]
    public async Task Port_HolderOfToken_GetsNothingOnMemberPorts(int offset) =>
        Assert.Empty(await PortProbe.ProbeAsync(shared.Node, offset, ClusterIdentity.FromToken(AccessToken.Create("shop", ClusterIdentity.FromSecret(shared.Secret)))));

    /// <summary>Sends the same requests with the secret, which proves that the tests above use valid requests.</summary>
    [Theory]
    [InlineData(PortProbe.Doozer)]
    [InlineData(PortProbe.Register)]
    public async Task Port_CallerWithTheSecret_GetsAResponse(int offset) =>
        Assert.NotEmpty(await PortProbe.ProbeAsync(shared.Node, offset, ClusterIdentity.FromSecret(shared.Secret)));

    [Theory]
    [InlineData(null, "set DOOZER_SECRET")]
    [InlineData("another", "another secret")]
    public async Task Client_WithoutTheSecret_GetsAnErrorWithoutWaitingForItsTimeout(string? secret, string expected)
    {
        var options = new DoozerClientOptions { Identity = new() { Secret = secret is null ? null : ClusterSecret.Create() } };
        options.RequestTimeout = 3 * TestTimes.Hang;
        await using var client = DoozerClient.Connect(shared.Node.Uri, options);

        var refusal = await Assert.ThrowsAsync<DoozerException>(() => client.GetAsync("/x")).WaitAsync(TestTimes.Hang);

        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }

    /// <summary>The client connects by host name to a node that listens on all addresses.</summary>
    [Fact]
    public async Task Client_WithTheSecret_ReadsAndWrites()
    {
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = new() { Secret = shared.Secret } });

        await client.SetAsync("/greeting", "hello", Revision.Clobber);

        Assert.Equal("hello", (await client.GetAsync<string>("/greeting"))!.Value);
        var node = Assert.Single(await client.ListAsync("/ctl/node"));
        Assert.Equal($"localhost:{shared.Node.Port}", (await client.GetAsync($"/ctl/node/{node}/addr"))!.Text);
    }
}
