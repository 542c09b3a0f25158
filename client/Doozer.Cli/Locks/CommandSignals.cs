using System.Runtime.InteropServices;

namespace Doozer.Cli.Locks;

/// <summary>
/// Intercepts signals and forwards them to the child command. They must not kill doozer, because its lock would then stay held
/// until the lease expires.
/// </summary>
internal sealed class CommandSignals : IDisposable
{
    internal const int HangUp = 1;
    internal const int Interrupt = 2;
    internal const int Quit = 3;

    private const int LinuxChildSignal = 17;
    private const int BsdChildSignal = 20;

    // SIGHUP, SIGINT, SIGQUIT, SIGALRM, SIGTERM, SIGVTALRM, SIGPROF and SIGWINCH have these numbers everywhere.
    private static readonly int[] CommonSignals = [HangUp, Interrupt, Quit, 14, 15, 26, 27, 28];

    // SIGUSR1, SIGUSR2, SIGSTKFLT, SIGCONT, SIGIO, SIGPWR, and the real-time signals that C libraries and the runtime do not use.
    private static readonly int[] LinuxSignals = [10, 12, 16, 18, 29, 30, .. Enumerable.Range(36, 29)];

    // SIGCONT, SIGIO, SIGINFO, SIGUSR1 and SIGUSR2.
    private static readonly int[] MacSignals = [19, 23, 29, 30, 31];

    private readonly List<PosixSignalRegistration> registrations = [];

    /// <summary>Starts intercepting the signals.</summary>
    internal CommandSignals()
    {
        PosixSignal[] signals = OperatingSystem.IsWindows()
            ? [PosixSignal.SIGHUP, PosixSignal.SIGINT, PosixSignal.SIGQUIT, PosixSignal.SIGTERM]
            : [.. CommonSignals.Concat(OperatingSystem.IsLinux() ? LinuxSignals : MacSignals).Select(number => (PosixSignal)number)];
        foreach (PosixSignal signal in signals)
        {
            registrations.Add(PosixSignalRegistration.Create(signal, context => Handle(context, (int)signal)));
        }
    }

    /// <summary>Forwards a signal to the command; null while there is no command.</summary>
    internal Action<int>? Receiver { get; set; }

    /// <summary>
    /// Stops ignoring SIGCHLD, which a daemon's children inherit, and which discards their own children's exit codes. Call it
    /// before the first use of signals or the console, when the runtime reads the action.
    /// </summary>
    internal static void ResetChildSignal()
    {
        if (!OperatingSystem.IsWindows())
        {
            _ = BoundCommand.SetSignal(OperatingSystem.IsLinux() ? LinuxChildSignal : BsdChildSignal, 0);
        }
    }

    /// <inheritdoc/>
    public void Dispose() => registrations.ForEach(registration => registration.Dispose());

    private void Handle(PosixSignalContext context, int signal)
    {
        context.Cancel = true;
        if (Receiver is null)
        {
            // There is no command yet. SIGHUP stops doozer, as do the signals that StopSignals handles; the rest are ignored.
            if (signal is HangUp or (int)PosixSignal.SIGHUP)
            {
                StopSignals.Stop();
            }
        }
        else if (!ReachesCommandDirectly(signal))
        {
            // Ctrl-C is not forwarded, because the command is in the same process group and already receives it. Many programs
            // treat a second one differently.
            Receiver(signal);
        }
    }

    // Windows sends Ctrl-C and Ctrl-Break to every process of the console. Forwarding them there would kill the command outright.
    private static bool ReachesCommandDirectly(int signal) => OperatingSystem.IsWindows()
        ? (PosixSignal)signal is PosixSignal.SIGINT or PosixSignal.SIGQUIT
        : signal is Interrupt or Quit && IsInForeground();

    private static bool IsInForeground()
    {
        try
        {
            using var terminal = File.OpenHandle("/dev/tty");
            return GetForegroundGroup((int)terminal.DangerousGetHandle()) == GetGroup();
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }

    [DllImport("libc", EntryPoint = "tcgetpgrp")]
    private static extern int GetForegroundGroup(int terminal);

    [DllImport("libc", EntryPoint = "getpgrp")]
    private static extern int GetGroup();
}
