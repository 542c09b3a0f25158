using System.ComponentModel;
using System.Diagnostics;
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

    // Shells and the runtime report a death by signal N as 128 + N.
    private const int SignalExitCodeBase = 128;
    private const int MaxSignal = 64;

    // A process of another user, or one that waits for a disk, can survive SIGKILL.
    private const int MaxKillRounds = 20;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan SignalDelay = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan NoticeDelay = TimeSpan.FromSeconds(5);

    private readonly TaskCompletionSource _stopSignaled = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Process _process;
    private readonly Task<int> _exited;
    private readonly CliConsole _console;
    private readonly CommandProcesses _work;
    private volatile bool _isStopping;

    private LockedCommand(Process process, Task<int> exited, CliConsole console)
    {
        _process = process;
        _exited = exited;
        _console = console;
        _work = new(process, exited, console.Orphans.Value, ProcessTree.Identify, TimeProvider.System);
    }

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
            if (!IsStopSignal(signal))
            {
                _ = started.Task.ContinueWith(task => task.Result.Send(signal), TaskScheduler.Default);
            }
        };
        using LockedCommand command = await StartAsync(context.Console, context.Command, variables);
        signals.Receiver = command.Send;
        started.SetResult(command);
        if (interrupted.IsCancellationRequested)
        {
            // The signal arrived before the command could receive it.
            command.Send(Terminate);
        }

        // Ctrl-C is not forwarded, so only this token reports it.
        var interrupt = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using CancellationTokenRegistration registration = interrupted.Register(() =>
        {
            command.RecordStopSignal();
            interrupt.SetResult();
        });
        int? status = await command.WaitAsync(grace, lost);
        if (command._stopSignaled.Task.IsCompleted || IsStopSignal(status - SignalExitCodeBase))
        {
            // A stop signal can end the command before it cancels the token, from which the caller learns of the interrupt.
            await interrupt.Task.WaitAsync(SignalDelay, context.Console.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return status;
    }

    /// <inheritdoc/>
    public void Dispose() => _process.Dispose();

    private static bool IsStopSignal(int? signal) => signal is CommandSignals.Interrupt or CommandSignals.Quit or Terminate;

    /// <summary>Starts the command.</summary>
    /// <param name="console">Provides the command line that starts this program.</param>
    /// <param name="command">The program to run and its arguments.</param>
    /// <param name="variables">The variables to add to the inherited environment.</param>
    private static async Task<LockedCommand> StartAsync(
        CliConsole console, IReadOnlyList<string> command, IReadOnlyDictionary<string, string> variables)
    {
        ProcessStartInfo start = CreateStartInfo(console, command);
        foreach ((string name, string value) in variables)
        {
            start.Environment[name] = value;
        }

        try
        {
            return await StartAsync(start, console);
        }
        catch (Win32Exception exception)
        {
            throw new CommandException($"cannot run {command[0]}: {exception.Message}");
        }
    }

    private static ProcessStartInfo CreateStartInfo(CliConsole console, IReadOnlyList<string> command)
    {
        if (OperatingSystem.IsLinux())
        {
            return BoundCommand.CreateStartInfo(console.SelfCommandLine, command);
        }

        if (!OperatingSystem.IsWindows())
        {
            // The runtime would look for a program beside doozer and in the current directory first.
            command = EnvCommand.Wrap(command);
        }

        return new(command[0], command.Skip(1));
    }

    /// <summary>Starts the process on a dedicated thread that waits for its exit (<see cref="BoundCommand.CreateStartInfo"/>).</summary>
    private static Task<LockedCommand> StartAsync(ProcessStartInfo start, CliConsole console)
    {
        var started = new TaskCompletionSource<LockedCommand>(TaskCreationOptions.RunContinuationsAsynchronously);
        var exited = new TaskCompletionSource<int>(TaskCreationOptions.RunContinuationsAsynchronously);
        new Thread(Run) { IsBackground = true }.Start();
        return started.Task;

        void Run()
        {
            try
            {
                Process process = console.Orphans.Value?.Start(start) ?? Process.Start(start)!;
                started.SetResult(new LockedCommand(process, exited.Task, console));
                process.WaitForExit();
                exited.SetResult(process.ExitCode);
            }
            catch (Win32Exception exception)
            {
                started.SetException(exception);
            }
        }
    }

    /// <summary>Waits for the command. If a signal or a lost lock stops it, its descendants are stopped too.</summary>
    /// <returns>The exit code, or null if the lock was lost before the work had ended.</returns>
    private async Task<int?> WaitAsync(Func<TimeSpan> grace, CancellationToken lost)
    {
        await ((Task)_exited).WaitAsync(lost).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        bool hasExited = _exited.IsCompleted;
        if (hasExited && !await HasInterruptedWorkAsync())
        {
            return await _exited;
        }

        _isStopping = true;
        _work.SignalAll(Terminate);
        if (hasExited && await WaitWhileHeldAsync(lost))
        {
            return await _exited;
        }

        using var gracePeriod = new CancellationTokenSource(grace());
        await WaitForWorkAsync(gracePeriod.Token);
        for (int round = 0; round < MaxKillRounds && _work.SignalAll(Kill); round++)
        {
            await Task.Delay(PollInterval, CancellationToken.None);
        }

        await _exited;
        return null;
    }

    /// <summary>Determines whether a signal made the command leave processes behind. Otherwise, they are daemons.</summary>
    private async Task<bool> HasInterruptedWorkAsync()
    {
        if (_work.Refresh().Length == 0)
        {
            return false;
        }

        // A shell exits with the code of a program that was killed, so the code counts even if the command itself was not.
        if (await _exited is > SignalExitCodeBase and <= SignalExitCodeBase + MaxSignal)
        {
            return true;
        }

        // A command that handles Ctrl-C can exit before this process has handled the same signal.
        await _stopSignaled.Task.WaitAsync(SignalDelay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return _stopSignaled.Task.IsCompleted || _work.HasRecentHangUp();
    }

    private async Task<bool> WaitWhileHeldAsync(CancellationToken lost)
    {
        Task<bool> ending = WaitForWorkAsync(lost);
        await Task.WhenAny(ending, Task.Delay(NoticeDelay, CancellationToken.None));
        if (!ending.IsCompleted)
        {
            _console.WriteError("doozer: the lock is still held, because processes of the command have not exited after "
                + $"SIGTERM; wait for them, or kill them: {string.Join(' ', _work.Refresh())}");
        }

        return await ending;
    }

    /// <summary>Returns true when all processes have exited, or false if the token is canceled first.</summary>
    private async Task<bool> WaitForWorkAsync(CancellationToken limit)
    {
        while (_work.Refresh().Length > 0)
        {
            if (limit.IsCancellationRequested)
            {
                return false;
            }

            await Task.Delay(PollInterval, limit).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return true;
    }

    /// <summary>Forwards a signal to the command, or to the processes that are awaited in its place.</summary>
    private void Send(int signal)
    {
        if (signal is CommandSignals.HangUp)
        {
            _work.RecordHangUp();
        }
        else if (IsStopSignal(signal))
        {
            RecordStopSignal();
        }

        if (!_exited.IsCompleted)
        {
            _work.SignalCommand(signal);
        }
        else if (_isStopping)
        {
            _work.SignalAll(signal);
        }
    }

    private void RecordStopSignal()
    {
        _stopSignaled.TrySetResult();

        // Where orphans are not adopted, this is the last chance to find the descendants.
        _work.Refresh();
    }
}
