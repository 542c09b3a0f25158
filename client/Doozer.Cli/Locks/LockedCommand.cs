using System.ComponentModel;
using System.Diagnostics;
using System.Runtime.InteropServices;
using Doozer.Cli.Verbs;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Locks;

/// <summary>The command that runs while a lock is held. It has this program's standard streams, and gets its signals (<see
/// cref="CommandSignals"/>).</summary>
internal sealed class LockedCommand : IDisposable
{
    internal const int Terminate = 15;
    private const int Kill = 9;

    private readonly Process process;
    private readonly Task<int> ended;

    private LockedCommand(Process process, Task<int> ended) => (this.process, this.ended) = (process, ended);

    /// <summary>Runs it while a lock is held.</summary>
    /// <param name="context">The command, and how to start it.</param>
    /// <param name="signals">Passed on to it.</param>
    /// <param name="token">The lock's token.</param>
    /// <param name="file">Its file.</param>
    /// <param name="variables">What the command is told beside these.</param>
    /// <param name="grace">How long it may take to end by itself when the lock is lost.</param>
    /// <param name="lost">Cancelled then.</param>
    /// <param name="interrupted">A signal that ends doozer has come.</param>
    /// <returns>Its status; null when the lock was lost before.</returns>
    internal static async Task<int?> RunAsync(
        VerbContext context, CommandSignals signals, Revision token, string file, Dictionary<string, string> variables, Func<TimeSpan> grace, CancellationToken lost,
        CancellationToken interrupted)
    {
        variables["DOOZER_LOCK_TOKEN"] = $"{token}";
        variables["DOOZER_LOCK_FILE"] = file;

        // The command may run, and be sent signals, before its start is known here. Those that end doozer cancel the token.
        var started = new TaskCompletionSource<LockedCommand>();
        signals.Receiver = signal =>
        {
            if (signal is not (CommandSignals.Interrupt or CommandSignals.Quit or Terminate))
            {
                _ = started.Task.ContinueWith(task => task.Result.Send(signal), TaskScheduler.Default);
            }
        };
        using LockedCommand command = await StartAsync(context.Console.Self, context.Command, variables);
        signals.Receiver = command.Send;
        started.SetResult(command);
        if (interrupted.IsCancellationRequested)
        {
            command.Stop();
        }

        return await command.WaitAsync(grace, lost);
    }

    /// <summary>Starts it.</summary>
    /// <param name="self">How to start this program.</param>
    /// <param name="command">The program to run and its arguments.</param>
    /// <param name="variables">What its environment has beside this program's.</param>
    internal static async Task<LockedCommand> StartAsync(
        IReadOnlyList<string> self, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables)
    {
        // The runtime would look for a program beside doozer and in the current directory first.
        ProcessStartInfo start = OperatingSystem.IsLinux() ? BoundCommand.Describe(self, command)
            : OperatingSystem.IsWindows() ? new(command[0], command.Skip(1))
            : new(BoundCommand.Finder, command);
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

    /// <summary>Waits for its end, and brings that about when the lock is lost.</summary>
    /// <param name="grace">Tells then how long it may take to end by itself.</param>
    /// <param name="lost">The lock is lost.</param>
    /// <returns>Its status; null when the lock was lost before.</returns>
    internal async Task<int?> WaitAsync(Func<TimeSpan> grace, CancellationToken lost)
    {
        await ((Task)ended).WaitAsync(lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (ended.IsCompleted)
        {
            return await ended;
        }

        // A shell that is ended leaves its own commands running.
        int[] tree = ProcessTree.Of(process.Id);
        Array.ForEach(tree, member => Send(member, Terminate));
        await ((Task)ended).WaitAsync(grace(), CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Array.ForEach(ended.IsCompleted ? tree[1..] : tree, member => Send(member, Kill));
        await ended;
        return null;
    }

    /// <summary>Passes a signal on that came before the command could get it.</summary>
    internal void Stop() => Send(Terminate);

    /// <summary>Passes a signal on.</summary>
    internal void Send(int signal) => Send(process.Id, signal);

    /// <inheritdoc/>
    public void Dispose() => process.Dispose();

    /// <summary>Starts it on a thread of its own, which waits for its end (<see cref="BoundCommand.Describe"/>).</summary>
    private static Task<LockedCommand> StartAsync(ProcessStartInfo start)
    {
        var started = new TaskCompletionSource<LockedCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Run) { IsBackground = true }.Start();
        return started.Task;

        void Run()
        {
            try
            {
                var ended = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
                Process process = Process.Start(start)!;
                started.SetResult(new LockedCommand(process, ended.Task));
                process.WaitForExit();
                ended.SetResult(process.ExitCode);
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
