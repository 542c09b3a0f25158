namespace Orleans.Doozer.Integration.Tests;

/// <summary>The address of a cluster that is down. This process reserves its ports and never listens on them.</summary>
internal static class UnreachableCluster
{
    public static string Address { get; } = $"127.0.0.1:{TestPorts.TakeForDoozerd(1)[0]}";

    public static string Uri { get; } = $"doozer:?ca={Address}";
}
