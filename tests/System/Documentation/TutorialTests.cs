using System.Diagnostics;
using System.Text;
using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>
/// Follows the tutorial in one shell, and compares each output with the page. Only the directory and the ports are substituted.
/// In the expected output, <c>...</c> matches any text, and a number matches any number unless it is part of a sentence that the
/// application wrote.
/// </summary>
public sealed partial class TutorialTests : IDisposable
{
    private const string EndOfOutput = "end-of-output";
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(10);
    private readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("doozer-tutorial-");

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Tutorial_FollowedAsWritten_PrintsWhatItShows()
    {
        Skip.If(OperatingSystem.IsWindows(), "the tutorial is written for Bash");
        var node = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";
        var page = new StringBuilder(Manual.Read("docs/tutorial.md"))
            .Replace("../doozer-tutorial", _directory.FullName)
            .Replace("127.0.0.1:8046", node)
            .Replace("127.0.0.1:5001", $"127.0.0.1:{TestPorts.Take()}")
            .Replace("127.0.0.1:5002", $"127.0.0.1:{TestPorts.Take()}")
            .ToString();
        var environment = new Dictionary<string, string> { ["DOOZER_LISTEN"] = node, ["DOOZER_WEB"] = "false" };
        using var shell = Programs.Start("bash", [], Programs.Root, $"doozer:?ca={node}", environment);
        try
        {
            var steps = Step().Matches(page);
            Assert.Equal(Regex.Count(page, "```(sh|json|csharp)"), steps.Count);
            foreach (Match step in steps)
            {
                await FollowAsync(shell, step);
            }

            await RunAsync(shell, "wait");
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }

    public void Dispose() => _directory.Delete(recursive: true);

    private static async Task FollowAsync(Process shell, Match step)
    {
        var code = step.Groups["code"].Value;
        if (step.Groups["file"] is { Success: true } file)
        {
            await RunAsync(shell, $"cat > {file.Value} <<'EOF'\n{code}EOF");
            return;
        }

        var expected = ToPattern(step.Groups["output"].Value);

        // A reader is slower than this test, so a command that only looks at an instance's state may run too early.
        if (code.StartsWith("curl ", StringComparison.Ordinal) || code == "doozer jobs\n")
        {
            await Wait.UntilAsync(async () => expected.IsMatch(await RunAsync(shell, code)), $"'{code}' prints {expected}");
            return;
        }

        var output = await RunAsync(shell, code);
        Assert.True(expected.IsMatch(output), $"{code}printed:\n{output}");
    }

    /// <summary>Returns the output of the commands, without the shell's own reports of killed processes.</summary>
    private static async Task<string> RunAsync(Process shell, string commands)
    {
        await shell.StandardInput.WriteLineAsync($"{{ {commands}\n}} </dev/null 2>&1; echo {EndOfOutput}");
        var output = new StringBuilder();
        while (await shell.StandardOutput.ReadLineAsync().WaitAsync(HangTimeout) is { } line and not EndOfOutput)
        {
            if (!line.StartsWith("bash: ", StringComparison.Ordinal))
            {
                output.Append(line).Append('\n');
            }
        }

        return output.ToString();
    }

    private static Regex ToPattern(string output)
    {
        var pattern = Regex.Escape(output.Trim());
        pattern = pattern.Replace(@"\.\.\.", ".*", StringComparison.Ordinal);
        pattern = Regex.Replace(pattern, @"(?<!attempt\\ )(?>\d+)(?!%)", @"\d+");
        pattern = Regex.Replace(pattern, @"(\\ )+", " +");
        return new Regex($@"\A\s*{pattern}\s*\z", RegexOptions.Singleline);
    }

    [GeneratedRegex("""(`(?<file>[\w.]+)` with:\n\n```\w+|```sh)\n(?<code>.*?)```(\n\n```text\n(?<output>.*?)```)?""",
        RegexOptions.Singleline)]
    private static partial Regex Step();
}
