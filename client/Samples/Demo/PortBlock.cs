using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Demo;

/// <summary>The ports of one node and one shop.</summary>
/// <param name="Client">The node's client port, from which the other ports follow.</param>
internal sealed record PortBlock(int Client)
{
    private const int DefaultClient = NodePorts.DefaultClient;
    private const int Attempts = 20;
    private const int AttemptDistance = 100;

    public int Web => Client - 46;

    public int Shop => Client + 34;

    private int[] All => [.. NodePorts.Of(Client), Web, Shop];

    /// <summary>Finds consecutive free blocks, and prefers doozerd's default ports.</summary>
    public static PortBlock[] FindFree(int count)
    {
        for (var attempt = 0; attempt < Attempts; attempt++)
        {
            var first = DefaultClient + (attempt * AttemptDistance);
            var blocks = Enumerable.Range(first, count).Select(port => new PortBlock(port)).ToArray();
            if (blocks.SelectMany(block => block.All).All(IsFree))
            {
                return blocks;
            }
        }

        throw new DemoException($"no free ports were found from {DefaultClient} upward. Stop other demos and try again.");
    }

    private static bool IsFree(int port)
    {
        using var listener = new TcpListener(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
