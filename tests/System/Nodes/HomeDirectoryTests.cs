using Orleans.Doozer.Security;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the programs as a user with neither <c>HOME</c> nor a passwd entry, like a dynamic user of systemd.</summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class HomeDirectoryTests
{
    private static readonly string[] User = ["--user", "--map-user=61654", "--map-group=61654", "env", "-uHOME"];

    [SkippableFact]
    public async Task Programs_WithASecretAndNoHomeDirectory_Connect()
    {
        Skip.IfNot(File.Exists("/usr/bin/unshare"), "this machine has no unshare");
        Skip.IfNot((await Programs.RunAsync("unshare", [.. User, "true"])).ExitCode == 0, "this machine has no user namespaces");
        var port = TestPorts.TakeForDoozerd(1)[0];
        await using var node = new DoozerdProcess("127.0.0.1", port, ["-l", $"127.0.0.1:{port}", "-w", "false", "--memory"])
        {
            Wrapper = ["unshare", .. User],
            Environment = { ["DOOZER_SECRET"] = ClusterSecret.Create() },
        };
        await node.StartAsync();

        var cli = await Programs.RunAsync("unshare", [.. User, Programs.Doozer, "rev"], "", node.Uri, node.Environment);

        Assert.True(cli.ExitCode == 0, cli.Error);
    }
}
