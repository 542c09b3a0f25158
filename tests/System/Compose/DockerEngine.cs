using System.Diagnostics;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Compose;

/// <summary>
/// A private Docker engine with a temporary data directory. It has its own network, because the ports in docker-compose.yml are
/// fixed and other tests may use them.
/// </summary>
internal sealed partial class DockerEngine : IAsyncDisposable
{
    // Exit codes from this value up come from Docker, not from the program in the container.
    private const int EngineFailed = 125;
    private static readonly string[] LoadedLater = ["libssl.so.3", "libcrypto.so.3", "libresolv.so.2", "libnss_dns.so.2", "libnss_files.so.2"];
    private readonly DirectoryInfo _root = Directory.CreateTempSubdirectory("dz-");
    private readonly Process _daemon;
    private readonly Dictionary<string, string> _environment;

    private DockerEngine()
    {
        var socket = $"unix://{_root}/socket";
        _environment = new() { ["DOCKER_HOST"] = socket, ["DOOZER_SECRET"] = Convert.ToHexString(Guid.NewGuid().ToByteArray()) };
        _daemon = Programs.Start(
            "unshare", ["-n", "sh", "-c", $"ip link set lo up && exec dockerd --iptables=false --ip6tables=false --storage-driver=vfs --data-root={_root}/data --exec-root={_root}/exec -p {_root}/pid -H {socket} >{_root}/log 2>&1"],
            "/");
    }

    /// <summary>Starts the engine.</summary>
    /// <returns>Null if Docker is not installed or cannot be started.</returns>
    public static async Task<DockerEngine?> TryStartAsync()
    {
        // Given several names, dash's "command -v" checks only the first.
        const string HasTools = """
            for tool in dockerd docker ip unshare nsenter; do command -v $tool || exit; done
            docker compose version || command -v docker-compose
            """;
        if (!Environment.IsPrivilegedProcess || (await Programs.RunAsync("sh", ["-c", HasTools])).ExitCode != 0)
        {
            return null;
        }

        var engine = new DockerEngine();
        try
        {
            await Wait.UntilAsync(async () => engine._daemon.HasExited || (await engine.TryAsync("docker", "info")).ExitCode == 0, "the Docker engine answers");
        }
        catch (TimeoutException)
        {
            // This is treated as if Docker were not installed.
        }

        if ((await engine.TryAsync("docker", "info")).ExitCode == 0)
        {
            return engine;
        }

        await engine.DisposeAsync();
        return null;
    }

    /// <summary>
    /// Checks whether the engine can run containers with published ports, which often fails inside another container. The
    /// program's own result is ignored.
    /// </summary>
    public async Task<bool> CanRunAsync(string image) =>
        (await TryAsync("docker", "run", "--rm", "-p", "127.0.0.1:8000:8000", image, "-v")).ExitCode < EngineFailed;

    /// <summary>
    /// Creates an image like that of silo/Dockerfile from only the published programs and their libraries. It has one layer,
    /// which this engine copies for each container.
    /// </summary>
    public async Task ImportAsync(string image, string user)
    {
        var root = _root.CreateSubdirectory("image").FullName;
        var found = await FindLibrariesAsync([Programs.Doozerd, Programs.Doozer]);
        var beside = Path.GetDirectoryName(found.First(path => path.Contains("/libc.so", StringComparison.Ordinal)))!;

        // These libraries have dependencies of their own. For example, some builds of OpenSSL need zlib and zstd.
        var loadedLater = Array.ConvertAll(LoadedLater, name => Path.Combine(beside, name));
        foreach (var library in found.Union(loadedLater).Union(await FindLibrariesAsync(loadedLater)))
        {
            Copy(library, root + library);
        }

        Copy(Programs.Doozerd, root + "/usr/local/bin/doozerd");
        Copy(Programs.Doozer, root + "/usr/local/bin/doozer");
        Directory.CreateDirectory(root + "/tmp");
        Directory.CreateDirectory(root + "/data");
        await RunAsync("chown", user, root + "/data");
        string[] changes = [$"USER {user}", "ENV DOTNET_SYSTEM_GLOBALIZATION_INVARIANT=1", "ENTRYPOINT [\"/usr/local/bin/doozerd\"]"];
        await RunAsync("sh", ["-c", $"tar -C {root} -c . | docker import \"$@\" - {image}", "sh", .. changes.SelectMany(change => new[] { "-c", change })]);
    }

    /// <summary>Runs Compose on the repository's file, as Docker's plugin or else as a separate program.</summary>
    public async Task<string> ComposeAsync(params string[] arguments)
    {
        string[] options = ["-f", Path.Combine(Programs.Root, "docker-compose.yml"), "-p", "doozer", .. arguments];
        var hasPlugin = (await TryAsync("docker", "compose", "version")).ExitCode == 0;
        return await (hasPlugin ? RunAsync("docker", ["compose", .. options]) : RunAsync("docker-compose", options));
    }

    /// <summary>Runs doozer in the network namespace where the containers' ports are published.</summary>
    /// <returns>The program's output.</returns>
    public Task<string> DoozerAsync(params string[] arguments) => RunAsync("nsenter", ["-t", $"{_daemon.Id}", "-n", Programs.Doozer, .. arguments]);

    /// <summary>Runs a program that is configured for this engine and its cluster's secret.</summary>
    /// <returns>The program's output.</returns>
    public async Task<string> RunAsync(string program, params string[] arguments)
    {
        var result = await TryAsync(program, arguments);
        Assert.True(result.ExitCode == 0, $"{program} {string.Join(' ', arguments)}: {result.Output}{result.Error}");
        return result.Output;
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (!_daemon.HasExited)
        {
            _daemon.Signal("TERM");
            await _daemon.WaitForExitAsync();
        }

        _daemon.Dispose();
        _root.Delete(recursive: true);
    }

    private static async Task<List<string>> FindLibrariesAsync(string[] files)
    {
        var listing = await Programs.RunAsync("ldd", files);
        return [.. Library().Matches(listing.Output).Select(match => match.Value)];
    }

    private static void Copy(string from, string to)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(to)!);
        File.Copy(from, to, overwrite: true);
    }

    private Task<ProgramResult> TryAsync(string program, params string[] arguments) => Programs.RunAsync(program, arguments, environment: _environment, seconds: 180);

    // The load address distinguishes a dependency from the heading that ldd prints for each file.
    [GeneratedRegex(@"/\S+\.so\S*(?= \(0x)")]
    private static partial Regex Library();
}
