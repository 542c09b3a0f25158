using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Runtime.Transfers;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

[Trait(Tier.Name, Tier.Ci)]
public sealed class FailedStartCleanupTests
{
    [Theory]
    [InlineData(ServiceLifecycleStage.RuntimeInitialize + 1, false)]
    [InlineData(ServiceLifecycleStage.ApplicationServices, true)]
    [InlineData(ServiceLifecycleStage.Active, true)]
    public async Task Run_StartFailedAtAStage_StopsTheStartedServicesAndDisposalFreesThePorts(int stage, bool servicesStarted)
    {
        var ports = TestPorts.Take(2);
        var cleanup = new FailedStartCleanup();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(ports[0], ports[1], new(IPAddress.Loopback, ports[0])));
        builder.Services.AddSingleton<ILifecycleParticipant<ISiloLifecycle>>(cleanup);
        BoundedGateway.AddTo(builder.Services, TransferBudget.Process);
        var host = builder.Build();
        var lifecycle = host.Services.GetRequiredService<ISiloLifecycleSubject>();
        var stopped = new TaskCompletionSource();
        lifecycle.Subscribe("failure", stage, _ => throw new TimeoutException());
        lifecycle.Subscribe("service", ServiceLifecycleStage.RuntimeServices, _ => Task.CompletedTask, _ =>
        {
            stopped.SetResult();
            return Task.CompletedTask;
        });
        await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync());

        await cleanup.RunAsync(lifecycle).WaitAsync(TestTimes.Hang);

        Assert.Equal(servicesStarted, stopped.Task.IsCompleted);
        await ((IAsyncDisposable)host).DisposeAsync().AsTask().WaitAsync(TestTimes.Hang);
        await TestPorts.UntilFreeAsync(ports);

        // A finalizer must not close a listener that the disposal has left open.
        GC.KeepAlive(host);
    }
}
