namespace Orleans.Doozer.SystemTests;

/// <summary>Tests a doozerd on loopback whose only credentials are the original Doozer's passwords.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class PasswordTests
{
    private readonly int _port = TestPorts.TakeForDoozerd(1)[0];

    private string[] Arguments => ["-l", $"127.0.0.1:{_port}", "-w", "false", "--memory"];

    [Fact]
    public async Task Start_OnlyTheReadOnlyPassword_FailsWithTheRemedies()
    {
        var environment = new Dictionary<string, string> { ["DOOZER_ROSECRET"] = "ro" };

        var result = await Programs.RunAsync(Programs.Doozerd, Arguments, environment: environment);

        Assert.Equal(1, result.ExitCode);
        Assert.Matches("DOOZER_RWSECRET.*DOOZER_SECRET.*--insecure", result.Error);
    }

    [Fact]
    public async Task Client_UsesOrleans_FailsWithARemedyThatWorks()
    {
        await using var node = await StartAsync(isInsecure: false);
        await using var orleans = Connect(node.Uri, isTcp: false);
        await using var anonymous = Connect(node.Uri, isTcp: true);
        await using var tcp = Connect($"{node.Uri}&sk=rw", isTcp: true);

        var error = await Assert.ThrowsAnyAsync<DoozerException>(() => orleans.CreateAsync("/a", "changed"));
        await Assert.ThrowsAnyAsync<DoozerException>(() => anonymous.CreateAsync("/a", "changed"));
        await tcp.CreateAsync("/a", "value");

        Assert.Matches("SinglePort.*sk=.*DOOZER_SECRET", error.Message);
        Assert.Equal("value", (await anonymous.GetAsync("/a"))?.Text);
    }

    [Fact]
    public async Task Client_NodeIsInsecure_UsesTheGateway()
    {
        await using var node = await StartAsync(isInsecure: true);
        await using var orleans = Connect(node.Uri, isTcp: false);

        await orleans.CreateAsync("/a", "value");

        Assert.Contains("INSECURE: the Orleans ports", node.Log, StringComparison.Ordinal);
    }

    private static DoozerClient Connect(string uri, bool isTcp) =>
        DoozerClient.Connect(uri, new() { SinglePort = isTcp, RequestTimeout = TestTimes.Hang });

    private async Task<DoozerdProcess> StartAsync(bool isInsecure)
    {
        var node = new DoozerdProcess("127.0.0.1", _port, Arguments);
        node.Environment["DOOZER_RWSECRET"] = "rw";
        node.Environment["DOOZER_INSECURE"] = $"{isInsecure}";
        await node.StartAsync();
        return node;
    }
}
