using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Testing;

/// <summary>Ports on loopback for programs under test that cannot be given port 0.</summary>
internal static class TestPorts
{
    // The range starts above the programs' default ports and above 10080, the highest port that browsers refuse to connect to.
    private const int First = 10_081;

    // It ends below the ephemeral ports (32768 on Linux, higher elsewhere), even with the offset of doozerd's gateway port.
    private const int Count = 32_768 - 20_000 - First;

    // Binding the UDP port of the same number reserves the number against other test processes until this one exits.
    private static readonly List<Socket> Locks = [];
    private static int _next = Random.Shared.Next(Count);

    /// <summary>Reserves a port for the lifetime of this process.</summary>
    public static int Take() => Take(1)[0];

    /// <summary>Reserves -l ports for doozerd processes, such that the silo, register and gateway ports are free too.</summary>
    public static int[] TakeForDoozerd(int count) => Take(count, 10_000, 15_000, 20_000);

    /// <summary>Reserves ports for the lifetime of this process.</summary>
    /// <param name="count">The number of ports.</param>
    /// <param name="offsets">The offsets of additional ports used with each port.</param>
    public static int[] Take(int count, params int[] offsets)
    {
        var ports = new List<int>();
        lock (Locks)
        {
            for (var tries = 0; ports.Count < count; tries++)
            {
                if (tries == Count)
                {
                    throw new InvalidOperationException($"no {count} ports are free from {First} on");
                }

                var port = First + (_next++ % Count);
                if (TryLock([port, .. offsets.Select(offset => port + offset)]))
                {
                    ports.Add(port);
                }
            }
        }

        return [.. ports];
    }

    /// <summary>
    /// Waits until nothing listens on the ports. A closed listener stays open while another thread starts a child process, which
    /// has a copy of every socket until it loads its program.
    /// </summary>
    public static Task UntilFreeAsync(IEnumerable<int> ports) =>
        Wait.UntilAsync(() => ports.All(IsFree), $"nothing listens on the ports {string.Join(", ", ports)}");

    private static bool TryLock(int[] ports)
    {
        var locks = new List<Socket>();
        foreach (var port in ports)
        {
            var udp = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
            locks.Add(udp);

            // Take the lock first, because probing a port would briefly take it from the test that owns it.
            if (!TryBind(udp, port) || !IsFree(port))
            {
                locks.ForEach(taken => taken.Dispose());
                return false;
            }
        }

        Locks.AddRange(locks);
        return true;
    }

    // The probe does not listen, so a child process that has a copy of it does not block the port.
    private static bool IsFree(int port)
    {
        using var probe = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        return TryBind(probe, port);
    }

    private static bool TryBind(Socket socket, int port)
    {
        try
        {
            socket.Bind(new IPEndPoint(IPAddress.Loopback, port));
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }
}
