using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Locks;

/// <summary>
/// The child process that runs while a lock is held. It inherits this program's standard streams, and receives its signals
/// (<see cref="CommandSignals"/>).
/// </summary>
internal sealed class LockedCommand : IDisposable
{
    internal const int Terminate = 15;
    private const int Kill = 9;

    private readonly Process process;
    private readonly Task<int> exited;

    private LockedCommand(Process process, Task<int> exited) => (this.process, this.exited) = (process, exited);

    /// <summary>Runs the command while a lock is held.</summary>
    /// <param name="context">Provides the command, and the command line that starts this program.</param>
    /// <param name="signals">The signals to forward to the command.</param>
    /// <param name="token">The fencing token.</param>
    /// <param name="file">The path of the lock's file.</param>
    /// <param name="variables">Additional environment variables.</param>
    /// <param name="grace">Returns the time between SIGTERM and SIGKILL after the lock is lost.</param>
    /// <param name="lost">Canceled when the lock is lost.</param>
    /// <param name="interrupted">Canceled when doozer receives a stop signal.</param>
    /// <returns>The exit code, or null if the lock was lost first.</returns>
    internal static async Task<int?> RunAsync(
        VerbContext context,
        CommandSignals signals,
        Revision token,
        string file,
        Dictionary<string, string> variables,
        Func<TimeSpan> grace,
        CancellationToken lost,
        CancellationToken interrupted)
    {
        variables["DOOZER_LOCK_TOKEN"] = $"{token}";
        variables["DOOZER_LOCK_FILE"] = file;

        // The command may already be running before StartAsync returns, so signals are queued until then. Stop signals are
        // not queued, because they cancel the token.
        var started = new TaskCompletionSource<LockedCommand>();
        signals.Receiver = signal =>
        {
            if (signal is not (CommandSignals.Interrupt or CommandSignals.Quit or Terminate))
            {
                _ = started.Task.ContinueWith(task => task.Result.Send(signal), TaskScheduler.Default);
            }
        };
        using LockedCommand command = await StartAsync(context.Console.SelfCommandLine, context.Command, variables);
        signals.Receiver = command.Send;
        started.SetResult(command);
        if (interrupted.IsCancellationRequested)
        {
            command.Stop();
        }

        return await command.WaitAsync(grace, lost);
    }

    /// <summary>Starts the command.</summary>
    /// <param name="self">The command line that starts this program.</param>
    /// <param name="command">The program to run and its arguments.</param>
    /// <param name="variables">The variables to add to the inherited environment.</param>
    internal static async Task<LockedCommand> StartAsync(
        IReadOnlyList<string> self, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables)
    {
        // The runtime would look for a program beside doozer and in the current directory first.
        ProcessStartInfo start = OperatingSystem.IsLinux() ? BoundCommand.CreateStartInfo(self, command)
            : OperatingSystem.IsWindows() ? new(command[0], command.Skip(1))
            : new(BoundCommand.Launcher, command);
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        try
        {
            return await StartAsync(start);
        }
        catch (Win32Exception exception)
        {
            throw new CommandException($"cannot run {command[0]}: {exception.Message}");
        }
    }

    /// <summary>Waits for the command to exit, and terminates it if the lock is lost.</summary>
    /// <param name="grace">Returns the time between SIGTERM and SIGKILL.</param>
    /// <param name="lost">Canceled when the lock is lost.</param>
    /// <returns>The exit code, or null if the lock was lost first.</returns>
    internal async Task<int?> WaitAsync(Func<TimeSpan> grace, CancellationToken lost)
    {
        await ((Task)exited).WaitAsync(lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (exited.IsCompleted)
        {
            return await exited;
        }

        // A terminated shell leaves its children running, so the whole process tree is signaled.
        int[] tree = ProcessTree.Of(process.Id);
        Array.ForEach(tree, member => Send(member, Terminate));
        await ((Task)exited).WaitAsync(grace(), CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Array.ForEach(exited.IsCompleted ? tree[1..] : tree, member => Send(member, Kill));
        await exited;
        return null;
    }

    /// <summary>Sends SIGTERM, for a stop signal that arrived before the command could receive it.</summary>
    internal void Stop() => Send(Terminate);

    /// <summary>Forwards a signal to the command.</summary>
    internal void Send(int signal) => Send(process.Id, signal);

    /// <inheritdoc/>
    public void Dispose() => process.Dispose();

    /// <summary>Starts the process on a dedicated thread that waits for its exit (<see cref="BoundCommand.CreateStartInfo"/>).</summary>
    private static Task<LockedCommand> StartAsync(ProcessStartInfo start)
    {
        var started = new TaskCompletionSource<LockedCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Run) { IsBackground = true }.Start();
        return started.Task;

        void Run()
        {
            try
            {
                var exited = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
                Process process = Process.Start(start)!;
                started.SetResult(new LockedCommand(process, exited.Task));
                process.WaitForExit();
                exited.SetResult(process.ExitCode);
            }
            catch (Win32Exception exception)
            {
                started.SetException(exception);
            }
        }
    }

    private void Send(int member, int signal)
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = SendSignal(member, signal);
        }
        else if (!process.HasExited)
        {
            process.Kill(entireProcessTree: true);
        }
    }

    [DllImport("libc", EntryPoint = "kill")]
    private static extern int SendSignal(int process, int signal);
}
