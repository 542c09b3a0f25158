using Orleans.Doozer.Benchmarks.Sessions;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>Specifies the servers of a load.</summary>
/// <param name="Endpoints">The running servers. If empty, three are started.</param>
/// <param name="ProcessIds">The processes whose CPU and memory usage is reported.</param>
/// <param name="ClusterName">The cluster's name.</param>
/// <param name="Doozerd">The program to start; null for the Release build.</param>
/// <param name="Data">The data directory of the started servers.</param>
internal sealed record ServerSettings(
    IReadOnlyList<Endpoint> Endpoints, IReadOnlyList<int> ProcessIds, string ClusterName, string? Doozerd, string Data);
