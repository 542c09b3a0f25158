using System.Diagnostics;
using System.Text;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>A Bash, zsh or PowerShell process in the repository's root, into which a test types commands.</summary>
internal sealed class Shell : IDisposable
{
    private const string EndOfOutput = "end-of-output";

    // PowerShell merges a program's two streams in no fixed order, and prints errors to stderr unless they are converted to text.
    private const string ErrorsAsLastLines =
        "Sort-Object -Stable { $_ -is [Management.Automation.ErrorRecord] } | ForEach-Object ToString";

    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(10);
    private readonly Process _process;

    public Shell(string program, IReadOnlyDictionary<string, string> environment, string[]? wrapper = null)
    {
        IsPowerShell = program == "pwsh";
        string[] arguments = program switch
        {
            // An interactive zsh has different syntax from a script. It must not take over the terminal of the test run.
            "zsh" => ["--no-rcs", "--interactive", "--no-zle", "--no-monitor"],

            // PowerShell's own prompt would write control sequences.
            "pwsh" => ["-NoProfile", "-Command", "while ($typed = [Console]::In.ReadLine()) { Invoke-Expression $typed }"],
            _ => [],
        };
        string[] command = [.. wrapper ?? [], program, .. arguments];
        _process = Programs.Start(command[0], command[1..], Programs.Root, environment: environment);

        // The commands' errors are redirected to the output, which leaves only prompts here.
        _process.BeginErrorReadLine();
    }

    public bool IsPowerShell { get; }

    /// <summary>Returns the output and the errors of the commands, without the shell's own reports of killed processes.</summary>
    public async Task<string> RunAsync(string commands)
    {
        var group = IsPowerShell
            ? $". {{ {commands.Replace('\n', ';')} }} 2>&1 | {ErrorsAsLastLines}"
            : $"{{ {commands}\n}} </dev/null 2>&1";
        await _process.StandardInput.WriteLineAsync($"{group}\necho {EndOfOutput}");
        var output = new StringBuilder();
        while (await _process.StandardOutput.ReadLineAsync().WaitAsync(HangTimeout) is { } line and not EndOfOutput)
        {
            if (!line.StartsWith("bash: ", StringComparison.Ordinal))
            {
                output.Append(line).Append('\n');
            }
        }

        return output.ToString();
    }

    /// <summary>Writes lines to a file in the shell's working directory.</summary>
    public async Task WriteFileAsync(string name, string lines)
    {
        if (IsPowerShell)
        {
            var directory = await RunAsync("echo \"$PWD\"");
            await File.WriteAllTextAsync(Path.Combine(directory.Trim(), name), lines);
            return;
        }

        // This process cannot see the files of a shell in a container.
        var encoded = Convert.ToBase64String(Encoding.UTF8.GetBytes(lines));
        Assert.Empty(await RunAsync($"echo {encoded} | base64 --decode > {name}"));
    }

    public void Dispose()
    {
        _process.Kill(entireProcessTree: true);
        _process.Dispose();
    }
}
