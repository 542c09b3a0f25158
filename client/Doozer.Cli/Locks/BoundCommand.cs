using System.Diagnostics;
using System.Globalization;
using System.Runtime.InteropServices;

namespace Doozer.Cli.Locks;

/// <summary>
/// Makes Linux kill the child command when this process dies. Otherwise, after a 'kill -9', the command would outlive its lock.
/// A process can request a parent-death signal only for itself, so doozer starts a second doozer, which makes the request and
/// then executes the command in its place.
/// </summary>
internal static class BoundCommand
{
    /// <summary>The first argument of the second doozer. The parent's process id and the command follow it.</summary>
    internal const string Argument = "--become";

    private const int SetParentDeathSignal = 1;
    private const int Kill = 9;
    private const int BrokenPipe = 13;
    private const int NoSuchFile = 2;

    /// <summary>Creates the start info. Linux treats the starting thread as the parent, so it must outlive the command.</summary>
    /// <param name="self">The command line that starts this program.</param>
    /// <param name="command">The command and its arguments.</param>
    internal static ProcessStartInfo CreateStartInfo(IReadOnlyList<string> self, IEnumerable<string> command) =>
        new(self[0], [.. self.Skip(1), Argument, Environment.ProcessId.ToString(CultureInfo.InvariantCulture), .. command]);

    /// <summary>Replaces this process with the command.</summary>
    /// <returns>The exit code if that fails.</returns>
    internal static int Exec(string[] arguments, CliConsole console)
    {
        _ = SetProcess(SetParentDeathSignal, Kill, 0, 0, 0);
        if (GetParent().ToString(CultureInfo.InvariantCulture) != arguments[1])
        {
            // The parent died before the parent-death signal was set.
            return ExitCode.LockLost;
        }

        // The runtime ignores this signal, and the command would inherit that.
        _ = SetSignal(BrokenPipe, 0);
        string[] command = arguments[2..];
        if (EnvCommand.IsNeeded(command))
        {
            // Other commands do without env, because a minimal image may lack it.
            command = EnvCommand.Wrap(command);
        }

        nint[] argv = [.. command.Select(Marshal.StringToCoTaskMemUTF8), 0];
        _ = Execute(argv[0], argv);
        int error = Marshal.GetLastPInvokeError();
        console.WriteError($"Error: cannot run {command[0]}: {Marshal.GetPInvokeErrorMessage(error)}");
        return error == NoSuchFile ? ExitCode.NotFound : ExitCode.CannotRun;
    }

    [DllImport("libc", EntryPoint = "prctl")]
    internal static extern int SetProcess(int option, nuint value, nuint third, nuint fourth, nuint fifth);

    [DllImport("libc", EntryPoint = "getppid")]
    private static extern int GetParent();

    [DllImport("libc", EntryPoint = "signal")]
    internal static extern nint SetSignal(int signal, nint handler);

    [DllImport("libc", EntryPoint = "execvp", SetLastError = true)]
    private static extern int Execute(nint program, nint[] argv);
}
