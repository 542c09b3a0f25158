using System.CommandLine;
using System.Runtime.InteropServices;
using Orleans.Doozer.SystemTests;
using Orleans.Doozer.SystemTests.Application;
using Orleans.Doozer.SystemTests.Drills;
using Orleans.Doozer.SystemTests.Kubernetes;
using Orleans.Doozer.SystemTests.Released;
using Orleans.Doozer.SystemTests.Stops;

if (args is [DrillApplication.Command, var plan])
{
    return await DrillApplication.RunAsync(plan);
}

if (args is [OutOfMemoryTests.Command])
{
    return OutOfMemoryTests.ExhaustHeap();
}

RootCommand root = new("Drills that start real processes, kill and partition them, and check the replies to clients.")
{
    Footprint.CreateCommand(), Baseline.CreateCommand(), ApiCoverage.CreateCommand(),
    BlockedProgram.CreateCommand(), StarvedProgram.CreateCommand(), Instance.CreateCommand(), PracticeCluster.CreateCommand(),
    StopComparison.CreateCommand(),
};
foreach (var row in Catalog.All)
{
    DrillCommand.AddTo(root, row);
}

// An interrupted drill must still clean up its processes and namespaces, even after a second interrupt.
using var stop = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
return await root.Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null }, stop.Token);

void End(PosixSignalContext context)
{
    context.Cancel = true;
    stop.Cancel();
}
