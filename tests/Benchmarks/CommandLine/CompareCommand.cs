using System.CommandLine;
using Orleans.Doozer.Benchmarks.Compare;
using Orleans.Doozer.Benchmarks.Servers;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The command that compares builds of doozerd with each other and with etcd and ZooKeeper.</summary>
internal static class CompareCommand
{
    private static readonly TimeSpan JvmWarmUp = TimeSpan.FromSeconds(9);

    private static readonly Option<string> Systems = new("--systems")
    {
        Description = "The columns: etcd, zookeeper, NAME=PATH for a doozerd, or doozer for this checkout's Release build. "
            + "Ratios refer to etcd, or else to the first system",
        HelpName = "system,...",
        DefaultValueFactory = _ => "doozer,etcd,zookeeper",
    };

    private static readonly Option<string?> Only = new("--only")
    {
        Description = $"The phases to run. Default: {NamesOf(isOptional: false)}. Optional: {NamesOf(isOptional: true)}",
        HelpName = "phase,...",
    };

    private static readonly Option<string> NetworkName = new Option<string>("--network")
    {
        Description = "The network: zones has 2 ms between the nodes and regions 60 ms; both use mutual TLS and need root",
        DefaultValueFactory = _ => "loopback",
    }.AcceptOnlyFromAmong([.. Network.RoundTrips.Keys]);

    private static readonly Option<string[]> Variables = new("--env")
    {
        Description = "An environment variable for the nodes of one system; may be repeated",
        HelpName = "system:NAME=value",
    };

    private static readonly Option<string?> WarmUps = new("--warm-up")
    {
        Description = $"Unmeasured load after the cold phases, for a JIT (default zookeeper={JvmWarmUp.TotalSeconds})",
        HelpName = "system=seconds,...",
    };

    private static readonly Option<int> Rounds = new("--rounds") { Description = "Rounds", DefaultValueFactory = _ => 3 };

    private static readonly Option<string?> Seconds = new("--seconds")
    {
        Description = "The duration of a short phase; the others last up to three times as long (default 2)",
    };

    private static readonly Option<string?> Doozer = new("--doozer") { Description = Executables.DoozerHelp, HelpName = "path" };
    private static readonly Option<string?> Data = new("--data") { Description = "Where the nodes keep their data" };

    private static readonly Option<string?> Json = new("--json")
    {
        Description = "A file for all samples. Samples that it already has count too, so rounds can run separately",
        HelpName = "file",
    };

    private static readonly Option<bool> Report = new("--report") { Description = "Only print the table of the --json file" };

    public static Command Create()
    {
        var command = new Command("compare", "Compare builds of doozerd, etcd and ZooKeeper in alternating rounds")
        {
            Systems, Only, NetworkName, Variables, WarmUps, Rounds, Seconds, Doozer, Data, Json, Report,
        };
        command.SetAction(RunAsync);
        return command;
    }

    private static async Task<int> RunAsync(ParseResult parsed, CancellationToken cancellationToken)
    {
        var file = parsed.GetValue(Json);
        var samples = file is null ? new Samples() : Samples.Read(file);
        if (!parsed.GetValue(Report))
        {
            var choices = SystemChoice.Parse(
                parsed.GetValue(Systems)!, parsed.GetValue(Variables) ?? [], parsed.GetValue(WarmUps));
            var settings = new ComparisonSettings(
                ChoosePhases(parsed.GetValue(Only)),
                LoadOptions.AtLeast(1, "--rounds", parsed.GetValue(Rounds)),
                LoadOptions.ParseSeconds("--seconds", parsed.GetValue(Seconds)) ?? TimeSpan.FromSeconds(2),
                choices.ToDictionary(choice => choice.Name, WarmUpOf));
            var roundTrip = Network.RoundTrips[parsed.GetValue(NetworkName)!];
            await using var network = await Network.CreateAsync(roundTrip, cancellationToken);
            var systems = new List<ISystem>();
            foreach (var choice in choices)
            {
                systems.Add(await CreateSystemAsync(choice, network, parsed, cancellationToken));
            }

            await new Comparison(settings, systems, Record, Console.Error).RunAsync(cancellationToken);
        }

        Console.Write(ComparisonReport.Format(samples));
        return samples.All.Any(sample => sample.Failure is not null) ? 1 : 0;

        void Record(Sample sample)
        {
            Console.Error.WriteLine($"  {sample}");
            samples.Add(sample);
            if (file is not null)
            {
                samples.Write(file);
            }
        }
    }

    private static TimeSpan WarmUpOf(SystemChoice choice) =>
        choice.WarmUp ?? (choice.Name == ZooKeeperSystem.SystemName ? JvmWarmUp : TimeSpan.Zero);

    private static async Task<ISystem> CreateSystemAsync(
        SystemChoice choice, Network network, ParseResult parsed, CancellationToken cancellationToken)
    {
        var data = parsed.GetValue(Data) ?? Path.GetTempPath();
        if (!choice.IsPeer)
        {
            var cluster = new ClusterSettings(DoozerdProgram.Find(choice.Doozerd), data)
            {
                Network = network,
                Variables = choice.Variables,
            };
            var needsGo = Array.Exists(ChoosePhases(parsed.GetValue(Only)), phase => phase.UsesGoClient);
            var peerLoad = needsGo ? await PeerLoad.BuildAsync(cancellationToken) : null;
            return new DoozerSystem(choice.Name, cluster, Executables.FindDoozer(parsed.GetValue(Doozer)), peerLoad);
        }

        if (choice.Name == ZooKeeperSystem.SystemName && network != Network.Loopback)
        {
            throw new UsageException("--network: ZooKeeper runs only on loopback; omit zookeeper from --systems");
        }

        var settings = new PeerSettings(await PeerLoad.BuildAsync(cancellationToken), data, choice.Variables, network);
        return choice.Name == EtcdSystem.SystemName ? new EtcdSystem(settings) : new ZooKeeperSystem(settings);
    }

    private static Phase[] ChoosePhases(string? text)
    {
        var names = LoadOptions.Split(text);
        var known = Phase.All.Select(phase => phase.Name);
        return names.Except(known).FirstOrDefault() is { } unknown
            ? throw new UsageException($"--only: unknown phase '{unknown}'; use {string.Join(", ", known)}")
            : [.. Phase.All.Where(phase => names.Length == 0 ? !phase.IsOptional : names.Contains(phase.Name))];
    }

    private static string NamesOf(bool isOptional) =>
        string.Join(", ", Phase.All.Where(phase => phase.IsOptional == isOptional).Select(phase => phase.Name));
}
