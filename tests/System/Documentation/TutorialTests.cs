using System.Text;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>
/// Follows the tutorial in one shell, and compares each output with the page. Only the directory and the ports are substituted.
/// In the expected output, <c>...</c> matches any text, and a number matches any number unless it is part of a sentence that the
/// application wrote.
/// </summary>
/// <remarks>
/// It shares a collection with the users of <see cref="PackageFolder"/>, which deletes this build's packages from NuGet's cache.
/// </remarks>
[Collection(NodeTests.Name)]
public sealed partial class TutorialTests : IDisposable
{
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("doozer-tutorial-");

    [SkippableTheory]
    [InlineData("bash")]
    [InlineData("zsh")]
    [InlineData("pwsh")]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Tutorial_FollowedAsWritten_PrintsWhatItShows(string program)
    {
        Skip.If(OperatingSystem.IsWindows() && program != "pwsh", $"Windows has no {program}");
        await FollowPageAsync(program, _directory.FullName);
    }

    public void Dispose() => _directory.Delete(recursive: true);

    /// <param name="program">The shell.</param>
    /// <param name="directory">The directory for the packages and the project.</param>
    /// <param name="wrapper">A command that runs the shell in a container.</param>
    internal static async Task FollowPageAsync(string program, string directory, string[]? wrapper = null)
    {
        var node = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
        var page = new StringBuilder(Manual.Read("docs/tutorial.md"))
            .Replace("../doozer-tutorial", directory)
            .Replace("127.0.0.1:8046", node)
            .Replace("127.0.0.1:5001", $"127.0.0.1:{TestPorts.Take()}")
            .Replace("127.0.0.1:5002", $"127.0.0.1:{TestPorts.Take()}")
            .ToString();
        var environment = new Dictionary<string, string> { ["DOOZER_LISTEN"] = node, ["DOOZER_WEB"] = "false" };
        environment["DOOZER_URI"] = $"doozer:?ca={node}";
        using var shell = new Shell(program, environment, wrapper);
        var steps = Step().Matches(page);
        Assert.Equal(Regex.Count(page, "```(sh|json|csharp)"), steps.Count);
        Assert.Equal(Regex.Count(page, "```powershell"), steps.Count(step => step.Groups["powershell"].Success));
        foreach (Match step in steps)
        {
            await FollowAsync(shell, step);
        }

        await shell.RunAsync(shell.IsPowerShell ? "$first, $second, $node | Wait-Process" : "wait");
    }

    private static async Task FollowAsync(Shell shell, Match step)
    {
        var code = step.Groups["code"].Value;
        if (step.Groups["file"] is { Success: true } file)
        {
            await shell.WriteFileAsync(file.Value, code);
            return;
        }

        if (shell.IsPowerShell && step.Groups["powershell"] is { Success: true } translation)
        {
            code = translation.Value;
        }

        var expected = ToPattern(step.Groups["output"].Value);

        // A reader is slower than this test, so a command that only looks at an instance's state may run too early.
        if (code.StartsWith("curl ", StringComparison.Ordinal) || code == "doozer jobs\n")
        {
            await Wait.UntilAsync(async () => expected.IsMatch(await shell.RunAsync(code)), $"'{code}' prints {expected}");
            return;
        }

        var output = await shell.RunAsync(code);
        Assert.True(expected.IsMatch(output), $"{code}printed:\n{output}");
    }

    private static Regex ToPattern(string output)
    {
        var pattern = Regex.Escape(output.Trim());
        pattern = pattern.Replace(@"\.\.\.", ".*", StringComparison.Ordinal);
        pattern = Regex.Replace(pattern, @"(?<!attempt\\ )(?>\d+)(?!%)", @"\d+");
        pattern = Regex.Replace(pattern, @"(\\ )+", " +");
        return new Regex($@"\A\s*{pattern}\s*\z", RegexOptions.Singleline);
    }

    [GeneratedRegex(
        @"(`(?<file>[\w.]+)` with:\n\n```\w+|```sh)\n(?<code>.*?)```"
        + @"(\n\nIn PowerShell:\n\n```powershell\n(?<powershell>.*?)```)?(\n\n```text\n(?<output>.*?)```)?",
        RegexOptions.Singleline)]
    private static partial Regex Step();
}
