using System.Runtime.InteropServices;

namespace Orleans.Doozer.Operations.Console;

/// <summary>SIGINT, SIGTERM and SIGQUIT end the process cleanly, at whatever point it is.</summary>
/// <remarks>Nothing here is disposed: who sends one signal may send another, as <c>timeout</c> does, and that may come while the process
/// ends.</remarks>
internal static class StopSignals
{
    private static readonly CancellationTokenSource Source = new();
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <summary>Takes the signals from now on. Once in a process.</summary>
    /// <returns>Cancelled by the first of them, or by <see cref="Stop"/>.</returns>
    public static CancellationToken Listen()
    {
        foreach (var signal in new[] { PosixSignal.SIGINT, PosixSignal.SIGTERM, PosixSignal.SIGQUIT })
        {
            Registrations.Add(PosixSignalRegistration.Create(signal, Handle));
        }

        return Source.Token;
    }

    public static void Stop() => Source.Cancel();

    private static void Handle(PosixSignalContext context)
    {
        context.Cancel = true;
        Stop();
    }
}
