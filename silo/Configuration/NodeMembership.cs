namespace Doozer.Silo;

/// <summary>Where a node that is restored or recovered keeps its cluster's membership table.</summary>
/// <param name="Address">The address of the node's membership register, or null with an external membership provider.</param>
/// <param name="Peers">The register addresses of all nodes, possibly including this one.</param>
internal sealed record NodeMembership(string? Address, IReadOnlyList<string> Peers)
{
    /// <summary>Gets the directory of the register's votes, or null if they are in the node's journal.</summary>
    public string? Directory { get; init; }

    /// <summary>Gets the name under which the operator configures the peers.</summary>
    public string ListSetting { get; init; } = Setting.Peers.Variable;

    /// <summary>Gets the amount by which a register's port exceeds the port in that setting.</summary>
    public int ListOffset { get; init; } = SiloSettings.RegisterOffset;
}
