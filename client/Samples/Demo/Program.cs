using System.Runtime.InteropServices;
using Doozer.Demo;
using Orleans.Doozer;

if (args.Length > 1 || (args.Length == 1 && !File.Exists(args[0])))
{
    await Console.Error.WriteLineAsync("Usage: demo [DOOZERD]\nDOOZERD is the path of a server to run, such as a native build.");
    return 2;
}

var doozerd = args is [var path] ? Path.GetFullPath(path) : BuildOutput.Doozerd;

// The demo has its own unsecured cluster, so the settings and credentials of another one must not apply.
foreach (string name in Environment.GetEnvironmentVariables().Keys)
{
    if (name.StartsWith("DOOZER_", StringComparison.OrdinalIgnoreCase))
    {
        Environment.SetEnvironmentVariable(name, null);
    }
}

using var interrupt = new CancellationTokenSource();
using var onInterrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, Interrupt);
using var onTerminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, Interrupt);
using var onHangUp = PosixSignalRegistration.Create(PosixSignal.SIGHUP, Interrupt);

var exitCode = 0;
try
{
    var isTerminal = !Console.IsInputRedirected && !Console.IsOutputRedirected;
    await Tour.RunAsync(doozerd, keepRunning: isTerminal, interrupt.Token);
}
catch (Exception) when (interrupt.IsCancellationRequested)
{
    // Ctrl-C also reaches the nodes and the shops, so the step in progress can fail in any way.
    Console.WriteLine("\nInterrupted.");
}
catch (Exception failure) when (failure is DemoException or DoozerException or HttpRequestException)
{
    await Console.Error.WriteLineAsync($"\nThe demo failed: {failure.Message}");
    exitCode = 1;
}

Console.WriteLine("The nodes and the shops have stopped, and their data is deleted.");
return exitCode;

void Interrupt(PosixSignalContext signal)
{
    signal.Cancel = true;
    interrupt.Cancel();
}
