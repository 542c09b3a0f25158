using Orleans.Doozer.Aspire.Hosting;

#pragma warning disable IDE0130 // Resources live where those who write an application host look for them.

namespace Aspire.Hosting.ApplicationModel;

/// <summary>Represents a local Doozer cluster. This resource is the first node; each additional node is a child resource.</summary>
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

    /// <summary>The connection string of the cluster that a published application uses; null while it runs here.</summary>
    internal ParameterResource? Published { get; init; }

    /// <summary>The port that the user chose for the first node; null for any that is free.</summary>
    internal int? FirstPort { get; init; }

    /// <summary>Keeps its ports from others; null when it is published.</summary>
    internal FreePorts? Reserved { get; init; }

    /// <summary>Begins when the first node is about to start, and no node starts before it has ended; null when it is published.</summary>
    internal Lazy<Task>? Unpacking { get; set; }

    /// <summary>Where each node listens. Its other ports follow from this one.</summary>
    internal List<int> Ports { get; } = [];

    internal IEnumerable<string> Addresses => Ports.Select(port => $"127.0.0.1:{port}");

    /// <summary>Where the user wants the data to be kept; null if the next run shall not find it.</summary>
    internal string? DataDirectory { get; set; }

    internal string DataOf(int port) => Path.Combine(WorkingDirectory, DataDirectory ?? Path.Combine("obj", "doozer"), $"{port}");

    /// <summary>Deletes what the last run left. The nodes end after the application host, so it cannot do that itself.</summary>
    internal void Forget()
    {
        // Another application host of the same project may be running, and its nodes with these ports.
        foreach (var old in Ports.Where(FreePorts.AreFree).Select(DataOf).Where(Directory.Exists))
        {
            Directory.Delete(old, recursive: true);
        }
    }
}
