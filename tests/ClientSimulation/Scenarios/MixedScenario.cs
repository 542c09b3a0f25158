namespace Orleans.Doozer.ClientSimulation;

/// <summary>Runs locks, elections, watches and a job under every kind of fault.</summary>
internal sealed class MixedScenario(World world) : Scenario
{
    private readonly Deployment _deployment = new(world);

    public override void Start()
    {
        _deployment.Start();
        new Nemesis(world, _deployment).Start(world.Seconds(5, 25));
    }

    public override string? FindPending() => _deployment.FindPending();
}
