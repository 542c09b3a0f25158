using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Hosts the real directory activations of one node's process, as Orleans does: on demand, and not reliably.</summary>
internal sealed class Directories(World world, Machine machine) : IDirectoryGrains
{
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(2);
    private readonly Dictionary<string, DirectoryActivation> _activations = [];
    private DirectoryTree _tree = null!;
    private TimeSpan _activeAt;
    private TimeSpan _disturbedUntil;

    public bool AreReachable => world.Now >= _activeAt;

    /// <summary>Starts the silo, which serves watches for a while before it can activate grains.</summary>
    public void Start(DirectoryTree tree) => (_tree, _activeAt) = (tree, world.Now + world.Seconds(0, world.Pick(0, 3)));

    /// <summary>Makes calls slow, late or lost, and deactivates grains between them.</summary>
    public void Disturb(TimeSpan time) => _disturbedUntil = world.Now + time;

    public void DeactivateAll() => Array.ForEach([.. _activations.Keys], Deactivate);

    public Func<ChangeBatch, Task<Revision>> Connect(string path) => batch =>
    {
        var reply = new TaskCompletionSource<Revision>();
        var trouble = world.Now < _disturbedUntil ? 0.25 : 0;
        if (!world.Chance(trouble))
        {
            machine.Post(Delay(trouble), () =>
            {
                if (world.Chance(trouble + 0.02))
                {
                    Deactivate(path);
                }

                var applied = Activate(path).Apply(batch);
                world.Count(batch.Changes is null ? "directory catch-ups" : "directory batches");
                machine.Post(Delay(trouble), () => reply.TrySetResult(applied));
            });
        }

        return reply.Task.WaitAsync(CallTimeout, machine);
    };

    private TimeSpan Delay(double trouble) =>
        world.Chance(trouble) ? world.Seconds(0, 4) : world.Latency(0, world.Pick(0.0001, 0.01));

    private DirectoryActivation Activate(string path)
    {
        if (!_activations.TryGetValue(path, out var activation))
        {
            world.Count("directory activations");
            _activations[path] = activation = new(_tree, path, () => machine.Post(Delay(0), () => Deactivate(path)));
        }

        return activation;
    }

    private void Deactivate(string path)
    {
        if (_activations.Remove(path, out var activation))
        {
            activation.Unload();
        }
    }
}
