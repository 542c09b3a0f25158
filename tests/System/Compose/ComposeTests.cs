extern alias doozerd;

using doozerd::Doozer.Silo;

namespace Orleans.Doozer.SystemTests.Compose;

/// <summary>Checks the contents of docker-compose.yml and silo/Dockerfile. <see cref="ContainerTests"/> runs them.</summary>
public sealed class ComposeTests
{
    // The ports are fixed, so the address must differ from 127.0.0.1, where a developer's doozerd may listen, and from the
    // addresses of other test runs.
    private static string Loopback(string service) =>
        $"127.{1 + (Environment.ProcessId / 250 % 250)}.{Environment.ProcessId % 250}.{service[^1]}";

    [Fact]
    public void Compose_EveryService_IsComplete()
    {
        var compose = ComposeFile.Read();
        Assert.Equal(["doozer1", "doozer2", "doozer3"], compose.Services.Keys.Order());
        var build = Assert.Single(compose.Services.Values, service => service.Build.Dockerfile.Length > 0).Build;
        Assert.True(File.Exists(Path.Combine(Programs.Root, build.Context, build.Dockerfile)));

        foreach (var (name, service) in compose.Services)
        {
            Assert.Equal(name, service.Hostname);
            Assert.NotEmpty(service.Image);
            Assert.Equal("unless-stopped", service.Restart);
            Assert.Matches("^[1-9][0-9]*s$", service.StopGracePeriod);
            Assert.All(
                [service.Healthcheck.Interval, service.Healthcheck.Timeout, service.Healthcheck.StartPeriod],
                duration => Assert.Matches("^[1-9][0-9]*s$", duration));
            Assert.InRange(service.Healthcheck.Retries, 1, 10);
            Assert.NotEqual("0", service.User.Split(':')[0]);
            Assert.Equal(["DOOZER_RWSECRET", "DOOZER_ROSECRET"], service.Environment.Where(pair => pair.Value is null).Select(pair => pair.Key));
        }
    }

    [Fact]
    public void Compose_VolumesAndPorts_AreNotShared()
    {
        var compose = ComposeFile.Read();
        var mounts = compose.Services.Values.Select(service => Assert.Single(service.Volumes).Split(':')).ToList();
        var ports = compose.Services.Values.SelectMany(service => service.Ports).Select(port => port.Split(':')).ToList();

        Assert.Equal(compose.Volumes.Keys.Order(), mounts.Select(mount => mount[0]).Order());
        Assert.Equal(3, mounts.Select(mount => mount[0]).Distinct().Count());
        Assert.Equal(6, ports.Select(port => port[1]).Distinct().Count());
        foreach (var (service, mount) in compose.Services.Values.Zip(mounts))
        {
            var settings = Parse(service.Command, service.Hostname, data: null);
            Assert.Equal(mount[1], settings.DataDirectory);
            Assert.Equal([$"{settings.Listen!.Port}", $"{settings.Web!.Address.Port}"], service.Ports.Select(port => port.Split(':')[2]));
        }
    }

    [Fact]
    public void Compose_CommandLines_BootstrapOneClusterThatTheOthersJoin()
    {
        var compose = ComposeFile.Read();

        var settings = compose.Services.Select(pair => Parse(pair.Value.Command, pair.Key, data: null)).ToList();

        Assert.All(settings, one => Assert.Equal(settings.Select(other => other.RegisterAddress), one.Attach.Select(address => address.ToString())));
        Assert.Single(settings.Select(one => one.ClusterName).Distinct());
        Assert.All(settings, one => Assert.Empty(one.Notices));
    }

    [Fact]
    public void Dockerfile_Image_HoldsBothProgramsAndRunsWithoutPrivilegesOrShell()
    {
        var service = ComposeFile.Read().Services["doozer1"];
        var image = DockerFile.Read(service.Build.Dockerfile);
        var build = string.Join('\n', image.Stages[0].Select(line => line.Text));

        Assert.Contains("dotnet publish silo ", build, StringComparison.Ordinal);
        Assert.Contains("dotnet publish client/Doozer.Cli ", build, StringComparison.Ordinal);

        // The tag as dotnet/dotnet-docker lists it. Only the "extra" variant has time zone data.
        Assert.EndsWith("/dotnet/runtime-deps:11.0-resolute-chiseled-extra", image.One("FROM"), StringComparison.Ordinal);

        // A default would override the architecture that BuildKit passes.
        Assert.Contains(("ARG", "TARGETARCH"), image.Stages[0]);
        Assert.DoesNotContain(image.Final, line => line.Instruction == "RUN");
        var copied = image.Final.Where(line => line.Instruction == "COPY").Select(line => line.Text.Split(' ')).ToList();
        var programs = Assert.Single(copied, words => words[^1] == "/usr/local/bin/");
        Assert.Equal(["/out/doozerd", "/out/doozer"], programs[1..^1]);
        Assert.Equal(["/usr/local/bin/doozerd"], image.Exec("ENTRYPOINT"));

        // The same user must own the process and the directory that initializes a new volume.
        Assert.Equal(service.User, image.One("USER"));
        var settings = Parse(service.Command, "doozer1", data: null);
        var data = Assert.Single(copied, words => words[^1] == settings.DataDirectory);
        Assert.Contains($"--chown={service.User}", data);

        // An anonymous volume would hide a forgotten one from the node.
        Assert.DoesNotContain(image.Final, line => line.Instruction == "VOLUME");
        Assert.Equal(
            [settings.Listen!.Port, settings.Web!.Address.Port, settings.SiloPort, settings.RegisterPort, settings.GatewayPort],
            image.One("EXPOSE").Split(' ').Select(int.Parse));
    }

    private static string MapNames(string text) => new[] { "doozer1", "doozer2", "doozer3" }
        .Aggregate(text, (mapped, name) => mapped.Replace(name, Loopback(name), StringComparison.Ordinal));

    private static List<string> Map(List<string> command, string? data) =>
        [.. command.Select(argument => argument == "/data" && data is not null ? data : MapNames(argument))];

    /// <summary>Parses a command line with doozerd's parser. A mistake fails the test with doozerd's error message.</summary>
    private static SiloSettings Parse(List<string> command, string name, string? data)
    {
        var result = SiloCommandLine.Create().Parse(Map(command, data));
        Assert.True(result.Errors.Count == 0, $"{name}: {string.Join(' ', result.Errors.Select(error => error.Message))}");
        return SiloCommandLine.Read(result, TestSettings.Of());
    }
}
