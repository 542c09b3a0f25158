using System.Runtime.InteropServices;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Server;

/// <summary>
/// Lets a process exit normally if a signal stops it while its silo waits. The host's <c>Run</c> throws in that case, and an
/// application that does not catch the exception would abort with a core dump.
/// </summary>
internal sealed class StartupSignals(IHostApplicationLifetime? host = null) : ILifecycleParticipant<ISiloLifecycle>
{
    public static void AddTo(IServiceCollection services) =>
        services.TryAddEnumerable(ServiceDescriptor.Singleton<ILifecycleParticipant<ISiloLifecycle>, StartupSignals>());

    public void Participate(ISiloLifecycle lifecycle) => ListenUntilStarted(host);

    public static void ListenUntilStarted(IHostApplicationLifetime? application)
    {
        foreach (var signal in (PosixSignal[])[PosixSignal.SIGTERM, PosixSignal.SIGINT])
        {
            application?.ApplicationStarted.Register(PosixSignalRegistration.Create(signal, OnSignal).Dispose);
        }
    }

    private static void OnSignal(PosixSignalContext context) => AppDomain.CurrentDomain.UnhandledException += (_, unhandled) =>
    {
        if (unhandled.ExceptionObject is OperationCanceledException or OrleansLifecycleCanceledException)
        {
            Environment.Exit(Environment.ExitCode);
        }
    };
}
