namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Tests nodes whose names first resolve to addresses that nothing has, like those of deleted pods.</summary>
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
            var (one, two) = (network.Add("none"), network.Add("none"));
            one.WriteHosts($"{network.AddressOf(200)} db1", $"{two.Address} db2");
            two.WriteHosts($"{one.Address} db1", $"{network.AddressOf(201)} db2");
            await using var first = Create(one, "db1", []);
            await using var second = Create(two, "db2", ["-a", "db1"]);
            await first.StartAsync();

            // Neither silo can reach the other, and Orleans checks the connectivity for two minutes.
            second.Start();
            await UntilLoggedAsync(second, "cannot join, because an active node does not answer", TimeSpan.FromMinutes(4));
            Array.ForEach([one, two], sandbox => sandbox.WriteHosts($"{one.Address} db1", $"{two.Address} db2"));

            await UntilLoggedAsync(first, $"db1 now resolves to {one.Address}", TestTimes.Hang);
            await UntilLoggedAsync(second, "serves on", TimeSpan.FromMinutes(4));
            Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["put", "/moved", "x"], uri: second.Uri)).ExitCode);
            Assert.DoesNotContain("   at ", second.Log, StringComparison.Ordinal);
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
