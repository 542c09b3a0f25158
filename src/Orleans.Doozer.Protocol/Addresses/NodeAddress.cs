namespace Orleans.Doozer.Clustering;

/// <summary>A node and the address of its membership register.</summary>
/// <param name="Name">The node's address as the user specified it.</param>
/// <param name="Register">The <c>host:port</c> of the register's listener.</param>
internal readonly record struct NodeAddress(string Name, string Register)
{
    /// <summary>Formats the name, and adds the register's port if the user did not specify that port.</summary>
    public override string ToString() =>
        Name == Register ? Name : $"{Name} (register port {Register[(Register.LastIndexOf(':') + 1)..]})";
}
