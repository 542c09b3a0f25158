using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Hosting;

/// <summary>Starts the register before the silo needs the membership table, and stops it after the silo has left.</summary>
internal sealed class RegisterLifecycle(RegisterNode register) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle) => lifecycle.Subscribe(
        nameof(RegisterNode), ServiceLifecycleStage.First, register.StartAsync, async _ => await register.DisposeAsync());
}
