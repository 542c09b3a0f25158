using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>
/// Pastes a newcomer's commands into a container that has no volume, and whose <c>/tmp</c> is in memory. The commands use the
/// default ports, and download packages.
/// </summary>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed partial class NewcomerTests : IDisposable
{
    private const string Install = "docs/getting-started.md";
    private const string Embedding = "docs/guides/embedding.md";
    private const string Started = "Application started";

    // The repository has an overlay of its own, because it may be below /tmp or on another disk. It keeps its path, so that its
    // build output stays current. A container engine mounts the two files of /etc, which the root's overlay therefore lacks.
    private const string EnterContainer = """
        layer=$1 repository=$2
        shift 2
        mount -t tmpfs tmpfs "$layer"
        cd "$layer"
        mkdir root upper work repository-upper repository-work
        mount -t overlay overlay -o lowerdir=/,upperdir=upper,workdir=work root
        mount -t tmpfs tmpfs root/tmp
        mkdir -p "root$repository"
        mount -t overlay overlay -o "lowerdir=$repository,upperdir=repository-upper,workdir=repository-work" "root$repository"
        mount -t proc proc root/proc
        mount --rbind /dev root/dev
        mount --rbind /sys root/sys
        cp --remove-destination /etc/hosts /etc/resolv.conf root/etc
        exec unshare --root=root --wd="$repository" "$@"
        """;

    private static readonly TimeSpan BuildTimeout = TimeSpan.FromMinutes(10);
    private readonly ScratchDirectory _layer = new();

    public NewcomerTests() =>
        Skip.IfNot(OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess, "mount namespaces need root on Linux");

    private string[] Container =>
        ["unshare", "--mount", "--pid", "--fork", "--kill-child", "sh", "-ec", EnterContainer, "sh", _layer.Path, Programs.Root];

    public void Dispose() => _layer.Dispose();

    [SkippableTheory]
    [InlineData("dotnet run")]
    [InlineData("dotnet test")]
    public async Task ReadmeCommand_InAContainerWithoutAVolume_Succeeds(string start)
    {
        using var shell = await OpenAsync();
        var lines = Manual.Read("README.md").Split('\n');

        await PasteAsync(shell, lines.Single(line => line.StartsWith($"    {start}", StringComparison.Ordinal)));
    }

    [SkippableFact]
    public async Task Doozerd_InAContainerWithoutAVolume_IsRefusedOnlyIfDeployed()
    {
        using var shell = await OpenAsync();
        await PasteAsync(shell, $"PATH=\"{Path.GetDirectoryName(Programs.Doozerd)}:$PATH\" && mkdir /first && cd /first");
        const string Deployed = "doozerd -l 0.0.0.0 --advertise 127.0.0.1 --insecure";

        Assert.Contains("own file system", await PasteAsync(shell, $"! timeout 60 {Deployed}"), StringComparison.Ordinal);
        await ServeAsync(shell, "doozerd", "serves on");
        await ServeAsync(shell, Deployed, "serves on");
        await ServeAsync(shell, $"{Deployed} -d /tmp/data --temporary", "serves on");
    }

    [SkippableFact]
    public Task Tutorial_InAContainerWithoutAVolume_PrintsWhatItShows() =>
        TutorialTests.FollowPageAsync("bash", "/tmp/doozer-tutorial", Container);

    [SkippableFact]
    public async Task Guides_InAContainerWithoutAVolume_StartTheirNodes()
    {
        using var shell = await OpenAsync();
        await PasteAsync(shell, BlocksOf(Install, "Build the packages and the programs")[0]);

        await FollowReadmeExampleAsync(shell);
        await FollowLocalClusterAsync(shell);
        await FollowSingleSiloGuideAsync(shell, "docs/guides/keys-and-watches.md");
        await FollowSingleSiloGuideAsync(shell, "docs/guides/streams.md");
        await FollowElectionGuideAsync(shell);
        await FollowEmbeddingGuideAsync(shell);
    }

    private static async Task FollowReadmeExampleAsync(Shell shell)
    {
        await CreateProjectAsync(shell, BlocksOf(Install, "Create an empty silo")[0], "README.md");
        await ServeAsync(shell, FindRunCommand(Install), Started, "curl -fsS --noproxy '*' -X POST 127.0.0.1:5001/import");

        // These refusals show that the container is one in which the other steps could fail.
        const string Deployed = "! timeout 60 dotnet run --no-build --no-launch-profile";
        Assert.Contains("example/doozer-data", await PasteAsync(shell, Deployed), StringComparison.Ordinal);
        var refusal = await PasteAsync(shell, $"{Deployed} -- --Orleans:Doozer:DataDirectory=/srv/doozer");
        Assert.Contains("own file system", refusal, StringComparison.Ordinal);
    }

    private static async Task FollowLocalClusterAsync(Shell shell)
    {
        // The block's last command runs until Ctrl-C.
        var lines = BlocksOf(Install, "Start a local cluster")[0].TrimEnd().Split('\n').SkipLast(1);
        var output = await PasteAsync(shell, $"cd \"$LOCAL\"\n{string.Join('\n', lines)}");
        Assert.Contains("3 of 3 voters", output, StringComparison.Ordinal);
        await StopJobsAsync(shell);
    }

    private static async Task FollowSingleSiloGuideAsync(Shell shell, string page)
    {
        await CreateProjectAsync(shell, Manual.Blocks(Manual.Read(page), "sh").First(), page);
        await ServeAsync(shell, FindRunCommand(page), Started);
    }

    private static async Task FollowElectionGuideAsync(Shell shell)
    {
        const string Page = "docs/guides/leader-election.md";
        var blocks = Manual.Blocks(Manual.Read(Page), "sh").ToList();
        await CreateProjectAsync(shell, blocks[0], Page);
        await PasteAsync(shell, "dotnet build");
        await PasteAsync(shell, string.Concat(Enumerable.Range(1, 3).Select(
            number => $"({blocks[1].Replace("n=1", $"n={number}", StringComparison.Ordinal)}) >> /tmp/election.log 2>&1 &\n")));
        await WaitForLogAsync(shell, "/tmp/election.log", "This process leads");
        await PasteAsync(shell, blocks[2]);
        await StopJobsAsync(shell);
    }

    private static async Task FollowEmbeddingGuideAsync(Shell shell)
    {
        const string Order = "curl -fsS --noproxy '*' -X POST localhost:5000/orders/north";
        await PasteAsync(shell, $"cd \"$LOCAL\"\n{BlocksOf(Embedding, "Create the sample")[0]}");
        var single = BlocksOf(Embedding, "Start with one silo")[0].TrimEnd().Split('\n');
        var backup = BlocksOf("docs/operations/backup-restore.md", "One silo on your machine");
        await PasteAsync(shell, single[0]);
        await ServeAsync(shell, single[1], Started, $"{Order} && APP=out && {backup[0]}");
        await PasteAsync(shell, backup[1]);
        await ServeAsync(shell, single[1], Started, $"[ \"$({Order})\" = 2 ]");
        await PasteAsync(shell, BlocksOf(Embedding, "Run a cluster")[0]);
        await PasteAsync(shell, BlocksOf(Embedding, "Stop the cluster")[0]);
    }

    private static List<string> BlocksOf(string page, string heading) => [.. Manual.Blocks(Manual.Section(page, heading), "sh")];

    private static string FindRunCommand(string page) => RunCommand().Match(Manual.Read(page)).Groups[1].Value;

    private static async Task CreateProjectAsync(Shell shell, string commands, string page)
    {
        await PasteAsync(shell, $"cd \"$LOCAL\"\n{commands}");
        await shell.WriteFileAsync("Program.cs", Manual.Blocks(Manual.Read(page), "csharp").First());
    }

    /// <summary>Runs commands whose last one must succeed, and returns their output.</summary>
    private static async Task<string> PasteAsync(Shell shell, string commands)
    {
        var output = await shell.RunAsync($"{commands}\necho \"exit code $?\"");
        Assert.True(output.EndsWith("exit code 0\n", StringComparison.Ordinal), $"{commands}\nprinted:\n{output}");
        return output;
    }

    /// <summary>Starts a server as in another terminal, runs commands once it is ready, and stops it.</summary>
    private static async Task ServeAsync(Shell shell, string server, string ready, string commands = "true")
    {
        await PasteAsync(shell, $": > /tmp/server.log\n( {server} ) >> /tmp/server.log 2>&1 &");
        await WaitForLogAsync(shell, "/tmp/server.log", ready);
        await PasteAsync(shell, commands);
        await StopJobsAsync(shell);
    }

    private static Task<TimeSpan> WaitForLogAsync(Shell shell, string file, string text) => Wait.UntilAsync(
        async () =>
        {
            var isRunning = await shell.RunAsync("jobs -pr") != "";
            var log = await shell.RunAsync($"cat {file}; echo");
            Assert.True(isRunning, $"the server has exited:\n{log}");
            return log.Contains(text, StringComparison.Ordinal);
        },
        $"the server logs '{text}'", BuildTimeout);

    // A job's first process may exit before the server that it has started, so this waits for the whole process group.
    private static async Task StopJobsAsync(Shell shell)
    {
        const string ListRunning = "for group in $groups; do kill -0 -- -$group 2>/dev/null && echo $group; done";
        await PasteAsync(shell, "groups=$(jobs -pr) && for group in $groups; do kill -- -$group; done");
        await Wait.UntilAsync(
            async () => await shell.RunAsync(ListRunning) == "",
            "the servers have exited");
        await shell.RunAsync("wait");
    }

    [GeneratedRegex("`(dotnet run -- [^`]+)`")]
    private static partial Regex RunCommand();

    private async Task<Shell> OpenAsync()
    {
        var shell = new Shell("bash", new Dictionary<string, string>(), Container);

        // Job control gives each background command a process group, as a terminal does.
        await shell.RunAsync("set -m");
        return shell;
    }
}
