using System.Net;

namespace Orleans.Doozer.Clustering.Tests;

/// <summary>Rows as Orleans writes them.</summary>
internal static class Entries
{
    private static int _generation = 1;

    /// <summary>Gets a reserved port that refuses connections.</summary>
    public static int ClosedPort { get; } = TestPorts.Take();

    public static SiloAddress Address(int? port = null) =>
        SiloAddress.New(IPAddress.Loopback, port ?? ClosedPort, Interlocked.Increment(ref _generation));

    public static MembershipEntry Entry(string name = "TestSiloName", int? port = null) => new()
    {
        SiloAddress = Address(port),
        HostName = "host",
        SiloName = name,
        Status = SiloStatus.Joining,
        ProxyPort = 30000,
        StartTime = DateTime.UtcNow,
        IAmAliveTime = DateTime.UtcNow,
    };
}
