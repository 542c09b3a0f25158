using System.Text;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>Pastes whole blocks into a shell that continues after a failure. Its <c>systemctl</c> controls one process.</summary>
internal sealed class SystemdHost(Func<bool> isActive, Action start, Func<Task> stop)
{
    private const string Request = "systemctl-request ";

    private const string Prelude = $$"""
        exec 3<&0 </dev/null
        systemctl() { echo "{{Request}}$1"; read -r code <&3; return "$code"; }

        """;

    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(4);

    public async Task<ProgramResult> PasteAsync(string block, string directory, IReadOnlyDictionary<string, string> variables)
    {
        using var shell = Programs.Start("/bin/bash", ["-c", Prelude + block], directory, environment: variables);
        try
        {
            var error = shell.StandardError.ReadToEndAsync();
            var output = new StringBuilder();
            while (await shell.StandardOutput.ReadLineAsync().WaitAsync(HangTimeout) is { } line)
            {
                output.Append(line).Append('\n');
                if (line.StartsWith(Request, StringComparison.Ordinal))
                {
                    await shell.StandardInput.WriteLineAsync($"{await ControlAsync(line[Request.Length..])}");
                }
            }

            await shell.WaitForExitAsync();
            return new(shell.ExitCode, output.ToString(), await error);
        }
        finally
        {
            shell.Kill(entireProcessTree: true);
        }
    }

    private async Task<int> ControlAsync(string verb)
    {
        if (verb is "stop" or "restart" && isActive())
        {
            await stop();
        }

        if (verb is "start" or "restart" && !isActive())
        {
            start();
        }

        return verb == "is-active" && !isActive() ? 3 : 0;
    }
}
