namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Tests a node whose name first resolves to an address that nothing has, like that of a deleted pod.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class StaleAddressTests
{
    [SkippableFact]
    public async Task Node_AdvertisesAStaleAddress_MovesWhenItsNameIsCorrectedAndThePeerRetries()
    {
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "network namespaces need root on Linux");
        var root = Directory.CreateTempSubdirectory("doozer-stale-").FullName;
        using (var network = new PodNetwork(root))
        {
            var (one, two, three) = (network.Add("none"), network.Add("none"), network.Add("none"));
            string[] hosts = [$"{one.Address} db1", $"{two.Address} db2", $"{three.Address} db3"];
            one.WriteHosts([$"{network.AddressOf(200)} db1", .. hosts[1..]]);
            two.WriteHosts(hosts);
            three.WriteHosts(hosts);
            await using var stale = Create(one, "db1", []);
            await using var healthy = Create(two, "db2", ["-a", "db1"]);
            await using var joining = Create(three, "db3", ["-a", "db1"]);
            await stale.StartAsync();
            await healthy.StartAsync();

            // A connection from the stale node would satisfy Orleans' connectivity check, which lasts two minutes.
            string[] block = ["-n", one.Namespace, "rule", "add", "to", three.Address, "dport", "18046", "blackhole"];
            Assert.Equal(0, (await Programs.RunAsync("ip", block)).ExitCode);
            joining.Start();
            await UntilLoggedAsync(joining, "cannot join, because an active node does not answer", TimeSpan.FromMinutes(4));
            one.WriteHosts(hosts);

            await UntilLoggedAsync(stale, $"db1 now resolves to {one.Address}", TestTimes.Hang);
            await UntilLoggedAsync(joining, "serves on", TimeSpan.FromMinutes(4));
            Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["put", "/moved", "x"], uri: joining.Uri)).ExitCode);
            Assert.DoesNotContain("   at ", joining.Log, StringComparison.Ordinal);
        }

        Directory.Delete(root, recursive: true);

        DoozerdProcess Create(Sandbox sandbox, string name, string[] options) => new(
            sandbox.Address, 8046,
            ["-l", "0.0.0.0", "--advertise", name, "-w", "false", "-d", Path.Combine(root, name), .. options])
        {
            Wrapper = sandbox.Wrapper,
        };
    }

    private static Task<TimeSpan> UntilLoggedAsync(DoozerdProcess node, string text, TimeSpan timeout) => Wait.UntilAsync(
        () =>
        {
            Assert.True(node.IsRunning, node.Log);
            return Task.FromResult(node.Log.Contains(text, StringComparison.Ordinal));
        },
        $"the node logs '{text}'",
        timeout);
}
