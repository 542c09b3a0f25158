using Orleans.Doozer.Aspire.Hosting;

#pragma warning disable IDE0130 // By convention, Aspire resources are in this namespace.

namespace Aspire.Hosting.ApplicationModel;

/// <summary>
/// Represents a local Doozer cluster. This resource is the first node; each additional node is a child resource.
/// </summary>
/// <param name="name">The name of the resource and of the connection string.</param>
/// <param name="workingDirectory">The directory of the application host's project.</param>
/// <param name="secret">The shared secret that authenticates nodes and clients.</param>
public sealed class DoozerResource(string name, string workingDirectory, ParameterResource secret)
    : ExecutableResource(name, "dotnet", workingDirectory), IResourceWithConnectionString
{
    /// <summary>Gets the cluster secret. Resources that reference the cluster receive it as <c>DOOZER_SECRET</c>.</summary>
    public ParameterResource Secret => secret;

    /// <summary>Gets the URI of all nodes: <c>doozer:?ca=127.0.0.1:8046&amp;ca=127.0.0.1:8047</c>.</summary>
    public ReferenceExpression ConnectionStringExpression => Published is { } published
        ? ReferenceExpression.Create($"{published}")
        : ReferenceExpression.Create($"{"doozer:?" + string.Join('&', Addresses.Select(address => "ca=" + address))}");

    /// <summary>Gets the connection string parameter of a published application; null in run mode.</summary>
    internal ParameterResource? Published { get; init; }

    /// <summary>Gets the port that the user chose for the first node; null to use any free port.</summary>
    internal int? FirstPort { get; init; }

    /// <summary>Gets the port reservations; null in publish mode.</summary>
    internal PortReservations? Reserved { get; init; }

    /// <summary>
    /// Gets or sets the task that unpacks the tool. The first node to start triggers it, and all nodes wait for it. It is null in
    /// publish mode.
    /// </summary>
    internal Lazy<Task>? Unpacking { get; set; }

    /// <summary>Gets each node's Doozer port, from which its other ports are derived.</summary>
    internal List<int> Ports { get; } = [];

    internal IEnumerable<string> Addresses => Ports.Select(port => $"127.0.0.1:{port}");

    /// <summary>Gets or sets the full path of the persistent data; null if the data is discarded between runs.</summary>
    internal string? DataDirectory { get; set; }

    /// <summary>Returns the directory for data that lasts one run. The port keeps concurrent runs of a project apart.</summary>
    internal string TemporaryDirectoryOf(int port) => Path.Combine(WorkingDirectory, "obj", "doozer", $"{port}");

    /// <summary>
    /// Deletes the previous run's data. The application host cannot do so at shutdown, because the nodes exit after it.
    /// </summary>
    internal void DeletePreviousData()
    {
        // Ports in use are skipped, because another application host of the same project may be running nodes on them.
        foreach (var old in Ports.Where(PortReservations.AreFree).Select(TemporaryDirectoryOf).Where(Directory.Exists))
        {
            Directory.Delete(old, recursive: true);
        }
    }
}
