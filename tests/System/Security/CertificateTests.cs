namespace Orleans.Doozer.SystemTests;

/// <summary>A node that accepts any client with a certificate from its CA.</summary>
public sealed class CertifiedNode : IAsyncLifetime
{
    internal TestCertificateAuthority Authority { get; } = new();

    internal DoozerdProcess Node { get; private set; } = null!;

    public Task InitializeAsync()
    {
        Authority.Write("node", days: 90);
        var files = Authority.FilesOf("node");
        var port = TestPorts.TakeForDoozerd(1)[0];
        Node = new("127.0.0.1", port, [
            "-l", $"127.0.0.1:{port}", "-w", "false", "--memory", "--tlsca", files.Authority!, "--tlscert", files.Certificate!, "--tlskey", files.Key!]);
        return Node.StartAsync();
    }

    public async Task DisposeAsync()
    {
        await Node.DisposeAsync();
        Authority.Dispose();
    }
}

/// <summary>Tests authentication with client certificates.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CertificateTests(CertifiedNode shared) : IClassFixture<CertifiedNode>
{
    [Theory]
    [InlineData(PortProbe.Doozer)]
    [InlineData(PortProbe.Silo)]
    [InlineData(PortProbe.Register)]
    [InlineData(PortProbe.Gateway)]
    public async Task Port_CertificateThatExpired_GetsNothing(int offset) =>
        Assert.Empty(await PortProbe.ProbeAsync(shared.Node, offset, shared.Authority.Certify(days: -1, host: $"late-{offset}")));

    [Theory]
    [InlineData(PortProbe.Doozer)]
    [InlineData(PortProbe.Silo)]
    [InlineData(PortProbe.Register)]
    [InlineData(PortProbe.Gateway)]
    public async Task Port_CertificateFromAnotherCa_GetsNothing(int offset)
    {
        using var other = new TestCertificateAuthority();

        Assert.Empty(await PortProbe.ProbeAsync(shared.Node, offset, other.Certify()));
    }

    [Theory]
    [InlineData(PortProbe.Doozer)]
    [InlineData(PortProbe.Register)]
    public async Task Port_ValidCertificate_GetsAResponse(int offset) =>
        Assert.NotEmpty(await PortProbe.ProbeAsync(shared.Node, offset, shared.Authority.Certify(host: $"good-{offset}")));

    [Fact]
    public async Task Client_ValidCertificate_ReadsAndWrites()
    {
        shared.Authority.Write("client", days: 1);
        await using var client = DoozerClient.Connect(shared.Node.Uri, new() { Identity = shared.Authority.FilesOf("client") });

        await client.SetAsync("/greeting", "hello", Revision.Clobber);

        Assert.Equal("hello", (await client.GetAsync("/greeting"))!.Text);
    }
}
