using System.Runtime.InteropServices;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Turns SIGINT, SIGTERM and SIGQUIT into a graceful shutdown, at any point in the life of the process.</summary>
/// <remarks>Nothing is disposed, because a second signal may arrive during shutdown: <c>timeout</c> sends two.</remarks>
internal static class StopSignals
{
    private static readonly CancellationTokenSource Source = new();
    private static readonly List<PosixSignalRegistration> Registrations = [];

    /// <summary>Registers the signal handlers. Call it once per process.</summary>
    /// <returns>A token that is canceled by the first signal, or by <see cref="Stop"/>.</returns>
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
