using System.CommandLine;
using System.Runtime.InteropServices;
using Orleans.Doozer.SystemTests;
using Orleans.Doozer.SystemTests.Capacity;
using Orleans.Doozer.SystemTests.Elastic;
using Orleans.Doozer.SystemTests.Outages;
using Orleans.Doozer.SystemTests.Scripts;

if (args is [ElasticSilo.Command, var settings])
{
    return await ElasticSilo.RunAsync(settings);
}

if (args is [DrillApplication.Command, var application])
{
    return await DrillApplication.RunAsync(application);
}

if (args is [CapacitySilo.Command, .. var silo])
{
    return await CapacitySilo.RunAsync(silo);
}

if (args is [OutOfMemoryTests.Command])
{
    return OutOfMemoryTests.ExhaustHeap();
}

// An interrupted script must still clean up its processes and namespaces, even after a second interrupt.
using var stop = new CancellationTokenSource();
using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, End);
using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, End);
return await ScriptCommands.Create().Parse(args).InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null }, stop.Token);

void End(PosixSignalContext context)
{
    context.Cancel = true;
    stop.Cancel();
}
