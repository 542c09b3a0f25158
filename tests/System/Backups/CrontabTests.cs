using System.Runtime.InteropServices;

namespace Orleans.Doozer.SystemTests;

/// <summary>Runs the nightly backup as cron would on a host of a cluster with a secret.</summary>
[Collection(PrivateTests.Name)]
[Trait(Tier.Name, Tier.Ci)]
public sealed class CrontabTests(PrivateNode shared)
{
    /// <summary>cron truncates a command at an unescaped % and passes only the variables in its table.</summary>
    [UnixFact("sh")]
    public async Task Backup_ByTheCrontabOfTheManual_SavesTheStoreAndDeletesOldFiles()
    {
        var root = Directory.CreateTempSubdirectory("doozer-backup-").FullName;
        var lines = (await File.ReadAllLinesAsync(Path.Combine(Programs.Root, "docs/operations/backup-restore.md"))).Select(line => line.Trim()).ToList();
        var last = lines.FindIndex(line => line.Contains(" * * * ", StringComparison.Ordinal));
        var variables = lines[(lines.FindLastIndex(last, line => line.StartsWith("```", StringComparison.Ordinal)) + 1)..last];
        var job = lines[last].Split(' ', 6)[5];
        Assert.DoesNotContain('%', job.Replace(@"\%", "", StringComparison.Ordinal));
        var earlier = Enumerable.Range(1, 30).Select(day => Path.Combine(root, $"doozer-202001{day:00}-020000.backup")).ToList();
        await RunJobAsync();
        File.Move(Directory.GetFiles(root).Single(), earlier[0]);
        earlier[1..].ForEach(file => File.Copy(earlier[0], file));

        var result = await RunJobAsync();

        Assert.Equal((0, "", ""), (result.ExitCode, result.Output, result.Error));
        Assert.Equal((false, true, 30), (File.Exists(earlier[0]), File.Exists(earlier[1]), Directory.GetFiles(root).Length));
        Directory.Delete(root, recursive: true);

        Task<ProgramResult> RunJobAsync() => Programs.RunAsync(
            "env",
            [
                "-i", "PATH=/usr/bin:/bin", $"DOTNET_ROOT={DotnetRoot}", .. variables.Select(Here),
                "/bin/sh", "-c", Here(job.Replace(@"\%", "%", StringComparison.Ordinal)),
            ]);

        string Here(string line) => line.Replace("doozer:?ca=db1&ca=db2&ca=db3", shared.Node.Uri, StringComparison.Ordinal).Replace("/etc/doozer.secret", shared.SecretFile, StringComparison.Ordinal)
            .Replace("/usr/local/bin/doozer", Programs.Doozer, StringComparison.Ordinal).Replace("/backups", root, StringComparison.Ordinal);
    }

    private static string DotnetRoot => Path.GetFullPath(Path.Combine(RuntimeEnvironment.GetRuntimeDirectory(), "../../.."));
}
