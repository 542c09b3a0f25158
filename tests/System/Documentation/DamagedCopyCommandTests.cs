using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>Runs the manual's commands that delete <c>damaged-copy</c> in each shipped deployment of doozerd.</summary>
public sealed class DamagedCopyCommandTests : IDisposable
{
    private static readonly string[] Blocks =
        [.. Manual.Blocks(Manual.Section("docs/operations/disk-damage.md", "Delete the damaged copy"), "sh")];

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-copy-").FullName;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("doozerd ", "silo/doozerd.service", @"doozerd -d (\S+)")]
    [InlineData("docker compose exec doozer1 doozerd ", "docker-compose.yml", "\"-d\", \"(.+?)\"")]
    [InlineData("kubectl -n doozer exec doozer-0 -- doozerd ", "silo/kubernetes/base/nodes.yaml", @"- -d\s+- (\S+)")]
    public async Task Command_OfADoozerdDeployment_DeletesOnlyTheCopy(string program, string deployment, string setting)
    {
        var data = CreateData(_root + Regex.Match(Manual.Read(deployment), setting).Groups[1].Value);
        var command = Assert.Single(Blocks, block => block.StartsWith(program, StringComparison.Ordinal));
        var arguments = command[program.Length..].Trim().Split(' ').Select(word => word.StartsWith('/') ? _root + word : word);

        var result = await Programs.RunAsync(Programs.Doozerd, [.. arguments]);

        Assert.True(result.ExitCode == 0, result.Error);
        AssertOnlyTheJournalRemains(data);
    }

    private static string CreateData(string data)
    {
        var copy = Directory.CreateDirectory(Path.Combine(data, "damaged-copy")).FullName;
        File.WriteAllText(Path.Combine(copy, "journal.db"), "old");
        File.WriteAllText(Path.Combine(data, "journal.db"), "new");
        return data;
    }

    private static void AssertOnlyTheJournalRemains(string data) =>
        Assert.Equal([Path.Combine(data, "journal.db")], Directory.GetFileSystemEntries(data));
}
