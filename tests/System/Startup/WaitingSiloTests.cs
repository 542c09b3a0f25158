using Orleans.Doozer.SystemTests.Embedded;

namespace Orleans.Doozer.SystemTests.Startup;

/// <summary>Tests an application that does not catch the exceptions of its host.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class WaitingSiloTests : IDisposable
{
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-waiting-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [UnixFact("SIGTERM")]
    public async Task Silo_TerminatedWhileItWaitsForItsPeers_ExitsWithZero()
    {
        var ports = HostedSilo.TakePorts(2);
        string[] arguments =
        [
            $"--Orleans:Doozer:Address=127.0.0.1:{ports[0]}", $"--Orleans:Doozer:Peers={NodeSetup.Join(ports)}",
            $"--Orleans:Doozer:DataDirectory={_root}/data", "--Orleans:Doozer:Temporary=true",
        ];
        using var silo = ChildProcess.StartWithLog("silo", Programs.StartInfo(Programs.EmbeddedSample, arguments, _root));
        await Wait.UntilAsync(
            () => Task.FromResult(silo.LogTail().Contains("Waiting to join", StringComparison.Ordinal)), "the silo waits");

        await silo.StopAsync().WaitAsync(TestTimes.Hang);

        Assert.True(silo.Process.ExitCode == 0, silo.LogTail());
    }
}
