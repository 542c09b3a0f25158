using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;

namespace Orleans.Doozer.SystemTests;

/// <summary>Captures all loopback traffic on this machine. Requires root.</summary>
internal sealed class PacketCapture : IAsyncDisposable
{
    private const ushort EveryProtocol = 3;
    private const int EthernetHeader = 14;
    private const int LargestFrame = 1 << 17;
    private const int Room = 1 << 26;

    private readonly Socket _socket;
    private readonly byte[] _wanted;
    private readonly HashSet<int> _ports = [];
    private readonly Task _listening;

    /// <summary>Starts the capture.</summary>
    /// <param name="wanted">The bytes to search for.</param>
    public PacketCapture(ReadOnlySpan<byte> wanted)
    {
        _wanted = wanted.ToArray();
        _socket = new(AddressFamily.Packet, SocketType.Raw, (ProtocolType)(ushort)IPAddress.HostToNetworkOrder((short)EveryProtocol)) { ReceiveBufferSize = Room };
        _listening = Task.Factory.StartNew(Listen, TaskCreationOptions.LongRunning);
    }

    /// <summary>Gets the number of captured packets.</summary>
    public int Packets { get; private set; }

    /// <summary>Stops the capture and returns the ports between which the bytes were seen.</summary>
    public async Task<IReadOnlySet<int>> EndAsync()
    {
        await DisposeAsync();
        return _ports;
    }

    public async ValueTask DisposeAsync()
    {
        _socket.Dispose();
        await _listening;
    }

    private void Listen()
    {
        var frame = new byte[LargestFrame];
        try
        {
            while (true)
            {
                var length = _socket.Receive(frame);
                Packets++;
                if (frame.AsSpan(0, length).IndexOf(_wanted) < 0)
                {
                    continue;
                }

                var tcp = EthernetHeader + ((frame[EthernetHeader] & 15) * 4);
                _ports.Add(BinaryPrimitives.ReadUInt16BigEndian(frame.AsSpan(tcp)));
                _ports.Add(BinaryPrimitives.ReadUInt16BigEndian(frame.AsSpan(tcp + 2)));
            }
        }
        catch (Exception exception) when (exception is SocketException or ObjectDisposedException)
        {
            // The socket was closed.
        }
    }
}
