namespace Orleans.Doozer.Clustering;

/// <summary>A node and its register.</summary>
/// <param name="Name">The node as its user calls it.</param>
/// <param name="Register">The <c>host:port</c> of its register's listener.</param>
internal readonly record struct NodeAddress(string Name, string Register)
{
    /// <summary>Both, where they differ: a port that nobody wrote needs an explanation.</summary>
    public override string ToString() => Name == Register ? Name : $"{Name} (asked at port {Register[(Register.LastIndexOf(':') + 1)..]})";
}
