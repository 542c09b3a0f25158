namespace Orleans.Doozer.ClientSimulation;

/// <summary>
/// Runs the shipping <c>doozer</c> command against the real client ports, through outages that are shorter and longer than its
/// timeout. Unlike an application, a command must leave a partitioned node, and fail if no node serves.
/// </summary>
internal sealed class CommandScenario(World world) : Scenario
{
    private const string Pattern = $"{CommandCheck.Directory}/*";
    private const int Phases = 5;

    private readonly ClientPorts _ports = new(world);
    private readonly CommandCheck _check = new(world);
    private bool _isOver;
    private int _files;

    public override int[] Histories => [1000];

    public override void Start() => _ = world.GuardAsync(RunAsync());

    public override void Verify() => _check.CheckLog();

    private async Task RunAsync()
    {
        var shell = new Machine(world, "shell");
        using var interrupt = new CancellationTokenSource();
        _check.OnFaultsChanged(hasQuorum: true, isReliable: true);
        Func<Machine, Task>[] users = [WriteAsync, WriteAsync, ReadAsync, WaitAsync, each => WatchAsync(each, interrupt.Token)];
        var running = Task.WhenAll(users.Select(user => world.GuardAsync(RepeatAsync(shell, user))));
        for (var phase = 0; phase < Phases; phase++)
        {
            await Task.Delay(world.Seconds(0, world.Pick(0.1, 15)), shell);
            await InjectAsync(shell, world.Seconds(1, world.Pick(5, 20, 50, 130)));
        }

        await Task.Delay(TimeSpan.FromSeconds(40), shell);
        _isOver = true;
        await interrupt.CancelAsync();
        await running;
        world.Heal();
    }

    private async Task InjectAsync(Machine shell, TimeSpan duration)
    {
        var nodes = world.Nodes.ToArray();
        world.Random.Shuffle(nodes);
        var affected = nodes[..world.Pick(1, 1, 2, 3)];
        var fault = world.Pick("kill", "power off", "pause", "partition", "partition", "break connections");
        world.Note($"{fault} {string.Join(", ", affected.Select(node => node.Id))} for {duration.TotalSeconds:0.000} s");
        var breaksConnections = fault == "break connections";
        _check.OnFaultsChanged(hasQuorum: affected.Length == 1 || breaksConnections, isReliable: !breaksConnections);
        _ports.AreHostsSilent = fault == "power off";
        switch (fault)
        {
            case "kill" or "power off":
                Array.ForEach(affected, _ports.Kill);
                break;
            case "pause":
                Array.ForEach(affected, node => node.Process.Machine.Pause(duration));
                break;
            case "partition":
                world.Network.Partition(affected[0]);
                world.Network.IsSplit = affected.Length > 1;
                break;
            default:
                _ports.Breakage = world.Pick(0.05, 0.3);
                break;
        }

        await Task.Delay(duration, shell);
        _ports.Breakage = 0;
        world.Network.IsSplit = false;
        world.Network.Partition(null);
        Array.ForEach(Array.FindAll(nodes, node => node.Process.Machine.IsDead), node => node.Start());
        _check.OnFaultsChanged(hasQuorum: true, isReliable: true);
    }

    private async Task RepeatAsync(Machine shell, Func<Machine, Task> user)
    {
        while (!_isOver)
        {
            await user(shell);
            await Task.Delay(world.Seconds(0.5, 8), shell);
        }
    }

    private Task WriteAsync(Machine shell)
    {
        _files++;
        var path = $"{CommandCheck.Directory}/{_files}";
        return _check.CheckWriteAsync(new(world, _ports, shell, $"{world.Pick("put", "add")} {path} {path}"), path);
    }

    private Task ReadAsync(Machine shell)
    {
        if (_check.LastWritten is not { } path)
        {
            return Task.CompletedTask;
        }

        return world.Chance(0.5)
            ? _check.CheckGetAsync(new(world, _ports, shell, $"get {path}"), path)
            : _check.CheckListAsync(new(world, _ports, shell, $"ls {CommandCheck.Directory}"));
    }

    private Task WaitAsync(Machine shell)
    {
        var from = PickRevision();
        var seconds = world.Pick(1, 4, 8, 20);
        var verb = world.Pick("wait", "watch");
        var command = new ShellCommand(world, _ports, shell, $"-r {from} -t {seconds}s {verb} {Pattern}");
        return _check.CheckTimedWaitAsync(command, from, TimeSpan.FromSeconds(seconds), printsAll: verb == "watch");
    }

    private async Task WatchAsync(Machine shell, CancellationToken interrupt)
    {
        var from = PickRevision();
        var command = new ShellCommand(world, _ports, shell, $"-r {from} watch {Pattern}", interrupt);
        while (await Task.WhenAny(command.Exit, Task.Delay(TimeSpan.FromSeconds(5), shell, default)) != command.Exit)
        {
            _check.AuditWatch(command, from);
        }

        _check.CheckExitedWatch(command, from, await command.Exit, interrupt.IsCancellationRequested);
    }

    private Revision PickRevision()
    {
        var changes = world.Log.Changes;
        var isPast = changes.Count > 0 && world.Chance(0.5);
        return isPast ? changes[^Math.Min(changes.Count, 3)].Revision : world.Log.State.Revision.Next;
    }
}
