namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The offsets of a node's ports from its client port. The Aspire package and the demo compile this file too.</summary>
internal static class NodePorts
{
    public const int DefaultClient = 8046;

    /// <summary>The offset of the web UI in embedded silos and Aspire. doozerd has an option instead.</summary>
    public const int WebOffset = 5_000;

    public const int SiloOffset = 10_000;

    // The default register port is below Linux's ephemeral range, so no outgoing connection occupies it.
    public const int RegisterOffset = 15_000;

    public const int GatewayOffset = 20_000;

    /// <summary>The highest client port whose other ports all exist.</summary>
    public const int MaxClient = ushort.MaxValue - GatewayOffset;

    /// <summary>Lists a node's ports, except for that of the web UI.</summary>
    public static int[] Of(int client) => [client, client + SiloOffset, client + RegisterOffset, client + GatewayOffset];
}
