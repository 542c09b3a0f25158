using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.Runtime.Placement;

/// <summary>Reads Linux's table of TCP connections, because Orleans does not expose its sockets.</summary>
internal static class TcpTable
{
    private const int RetransmitsColumn = 6;

    /// <summary>Returns how many consecutive retransmissions of a connection are unacknowledged, or 0 if it is closed.</summary>
    public static Task<int> CountRetransmitsAsync(IPEndPoint local, IPEndPoint remote)
    {
        var file = local.AddressFamily == AddressFamily.InterNetworkV6 ? "/proc/net/tcp6" : "/proc/net/tcp";
        return CountRetransmitsAsync(File.ReadLinesAsync(file), local, remote);
    }

    /// <inheritdoc cref="CountRetransmitsAsync(IPEndPoint, IPEndPoint)"/>
    public static async Task<int> CountRetransmitsAsync(IAsyncEnumerable<string> table, IPEndPoint local, IPEndPoint remote)
    {
        var endpoints = $" {Format(local)} {Format(remote)} ";
        await foreach (var line in table)
        {
            if (line.Contains(endpoints, StringComparison.Ordinal))
            {
                var columns = line.Split(' ', StringSplitOptions.RemoveEmptyEntries);
                return int.Parse(columns[RetransmitsColumn], NumberStyles.HexNumber, CultureInfo.InvariantCulture);
            }
        }

        return 0;
    }

    // The kernel prints an address as 32-bit words in the machine's byte order.
    private static string Format(IPEndPoint endpoint)
    {
        var words = endpoint.Address.GetAddressBytes().Chunk(sizeof(uint)).Select(word => $"{BitConverter.ToUInt32(word):X8}");
        return $"{string.Concat(words)}:{endpoint.Port:X4}";
    }
}
