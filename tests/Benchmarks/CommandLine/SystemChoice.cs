using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The options of <c>compare</c> that apply to one system.</summary>
/// <param name="Name">The column's title.</param>
/// <param name="Doozerd">The path after the name, if there is one.</param>
internal sealed record SystemChoice(string Name, string? Doozerd)
{
    private const string Checkout = "doozer";

    public bool IsPeer => Name is EtcdSystem.SystemName or ZooKeeperSystem.SystemName;

    public Dictionary<string, string> Variables { get; } = [];

    public TimeSpan? WarmUp { get; private set; }

    /// <summary>Parses the values of <c>--systems</c>, <c>--env</c> and <c>--warm-up</c>.</summary>
    /// <exception cref="UsageException">A value is malformed or names an unknown system.</exception>
    public static List<SystemChoice> Parse(string systems, IEnumerable<string> variables, string? warmUps)
    {
        var choices = LoadOptions.Split(systems).Select(ParseSystem).ToList();
        if (choices.Count == 0 || choices.DistinctBy(choice => choice.Name).Count() < choices.Count)
        {
            throw new UsageException("--systems: list at least one system, and give each a different name");
        }

        foreach (var text in variables)
        {
            if (text.Split(':', 2) is not [var system, var variable] || variable.Split('=', 2) is not [[_, ..] name, var value])
            {
                throw new UsageException($"--env: '{text}' is malformed; write system:NAME=value");
            }

            Find("--env", system).Variables[name] = value;
        }

        foreach (var text in LoadOptions.Split(warmUps))
        {
            if (text.Split('=') is not [var system, var seconds])
            {
                throw new UsageException($"--warm-up: '{text}' is malformed; write system=seconds");
            }

            Find("--warm-up", system).WarmUp = LoadOptions.ParseSeconds("--warm-up", seconds);
        }

        return choices;

        SystemChoice Find(string option, string name) =>
            choices.Find(choice => choice.Name == name) ?? throw new UsageException($"{option}: '{name}' is not in --systems");
    }

    private static SystemChoice ParseSystem(string text) => text.Split('=', 2) switch
    {
        [Checkout or EtcdSystem.SystemName or ZooKeeperSystem.SystemName] => new(text, null),
        [[_, ..] name, var path] when new SystemChoice(name, path) is { IsPeer: false } choice => choice,
        _ => throw new UsageException(
            $"--systems: unknown system '{text}'; use {Checkout}, etcd, zookeeper or NAME=PATH of a doozerd"),
    };
}
