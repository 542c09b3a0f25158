using System.CommandLine;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>The command of one row of the <see cref="Catalog"/>, with the options that all drills have.</summary>
internal sealed class DrillCommand
{
    private readonly Func<DrillOptions, Drill> _row;
    private readonly List<Symbol> _declared = [];
    private readonly Command _command;
    private readonly string[] _path;

    private DrillCommand(Func<DrillOptions, Drill> row)
    {
        _row = row;
        var drill = Read(parsed: null);
        _path = drill.Name.Split(' ');
        _command = new(_path[^1], drill.Description);
        _declared.OfType<Option>().ToList().ForEach(_command.Add);
        _declared.OfType<Argument>().ToList().ForEach(_command.Add);
        _command.SetAction(RunAsync);
    }

    /// <summary>Adds the command of a row. Its parent command must exist.</summary>
    public static void AddTo(RootCommand root, Func<DrillOptions, Drill> row)
    {
        var drill = new DrillCommand(row);
        var parent = drill._path is [var name, _] ? root.Subcommands.Single(command => command.Name == name) : root;
        parent.Add(drill._command);
    }

    /// <summary>Returns the drill that a row defines for the given options.</summary>
    public static Drill Parse(Func<DrillOptions, Drill> row, string options)
    {
        var drill = new DrillCommand(row);
        var parsed = drill._command.Parse(options);
        Require.That(parsed.Errors.Count == 0, string.Join("; ", parsed.Errors));
        return drill.Read(parsed);
    }

    private async Task<int> RunAsync(ParseResult parsed, CancellationToken stop)
    {
        try
        {
            return await DrillEngine.RunAsync(Read(parsed), Console.WriteLine, stop);
        }
        catch (DrillFailure failure)
        {
            await Console.Error.WriteLineAsync(failure.Message, CancellationToken.None);
            return 1;
        }
    }

    private Drill Read(ParseResult? parsed)
    {
        var options = new DrillOptions(_declared, parsed);
        var row = _row(options);
        var seed = options.Value<int?>("--seed", "Repeats the random choices of an earlier run.");
        var hosts = options.Value<Hosts?>("--host", "The host and its features, such as embedded,secret,routing.");
        var doozerd = options.File("--doozerd", "The doozerd to run; the one that was built unless given.");
        var onlySilos = options.Value<bool>("--silos", "Lets the seed choose only among the drill's silos.");
        return Apply(row) with { Seed = seed };

        Drill Apply(Drill drill)
        {
            if (hosts is not null)
            {
                drill = HostChoice.Pin(drill, hosts.Value);
            }
            else if (onlySilos)
            {
                Require.That((drill.Hosts & Hosts.Silos) != 0, $"'{drill.Name}' runs only on doozerd. Remove --silos.");
                drill = drill with { Hosts = drill.Hosts & ~Hosts.Doozerd };
            }
            else if (doozerd is not null && drill.Hosts.HasFlag(Hosts.Doozerd))
            {
                drill = drill with { Hosts = drill.Hosts & ~Hosts.Silos };
            }

            var setup = drill.Setup with { Doozerd = doozerd ?? Programs.Doozerd };
            return drill with { Setup = setup, Next = drill.Next is null ? null : Apply(drill.Next) };
        }
    }
}
