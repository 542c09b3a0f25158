using System.Diagnostics.CodeAnalysis;
using System.Text;
using Doozer.Cli;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>One run of the shipping <c>doozer</c> command, which has the addresses of all nodes.</summary>
[SuppressMessage("Design", "CA1001", Justification = "Memory streams hold no resource.")]
internal sealed class ShellCommand
{
    private readonly MemoryStream _output = new();
    private readonly MemoryStream _error = new();

    public ShellCommand(World world, ClientPorts ports, Machine machine, string line, CancellationToken interrupt = default)
    {
        Line = line;
        StartedAt = world.Now;
        var console = new CliConsole(Stream.Null, _output, _error)
        {
            Variable = _ => null,
            Random = world.Random,
            Time = machine,
            DelayAsync = (pause, cancellationToken) => Task.Delay(pause, machine, cancellationToken),
            OpenConnectionAsync = (_, address, token, _, onAccepted) => ports.OpenAsync(machine, address, onAccepted, token),
        };
        var uri = $"doozer:?ca={string.Join("&ca=", world.Nodes.Select(ClientPorts.AddressOf))}";
        Exit = global::Doozer.Cli.Program.RunAsync(["-a", uri, .. line.Split(' ')], console, interrupt);
    }

    public string Line { get; }

    public TimeSpan StartedAt { get; }

    public Task<int> Exit { get; }

    public string Output => Encoding.UTF8.GetString(_output.ToArray());

    public string Error => Encoding.UTF8.GetString(_error.ToArray());

    public override string ToString() => $"'doozer {Line}'";
}
