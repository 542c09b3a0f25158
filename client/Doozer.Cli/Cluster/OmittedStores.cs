using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>The stores of <c>doozer status --except</c>.</summary>
internal sealed class OmittedStores(string[] names, CliConsole console)
{
    private readonly HashSet<string> _reported = [];

    internal string[] Names => names;

    /// <summary>Warns once about each name that omits nothing. It is no error, because the rollout may not have begun.</summary>
    internal void Check(ClusterState selected)
    {
        string known = string.Join(", ", selected.OtherStores.Prepend(selected.Store));
        foreach (string name in names.Except(selected.OtherStores).Where(_reported.Add))
        {
            string cause = name == selected.Store
                ? "it is the selected store; select another with --store"
                : $"no node that answered lists that store; they list: {known}";
            console.WriteWarning(ServerError.Printable($"--except {name} has no effect, because {cause}"));
        }
    }
}
