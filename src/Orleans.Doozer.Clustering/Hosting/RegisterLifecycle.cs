using Orleans.Doozer.Clustering;

namespace Orleans.Doozer.Hosting;

/// <summary>Starts the register before the silo needs the membership table, and stops it after the silo has left.</summary>
internal sealed class RegisterLifecycle(RegisterNode register, IMembershipTable table) : ILifecycleParticipant<ISiloLifecycle>
{
    public void Participate(ISiloLifecycle lifecycle)
    {
        lifecycle.Subscribe(
            nameof(RegisterNode), ServiceLifecycleStage.First, register.StartAsync, async _ => await register.DisposeAsync());

        // Orleans would wait for the quorum after its grain directory has started, which spins forever if the start is canceled.
        if (table is DoozerMembershipTable own)
        {
            lifecycle.Subscribe(
                nameof(DoozerMembershipTable), ServiceLifecycleStage.RuntimeServices - 1,
                stop => own.InitializeMembershipTableAsync(tryInitTableVersion: false, stop));
        }
    }
}
