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
    private const int BufferBytes = 1 << 28;

    // SO_RCVBUFFORCE exceeds the system's limit of a few megabytes, above which the traffic of other tests would displace packets.
    private const int SocketLevel = 1;
    private const int ForceReceiveBuffer = 33;

    private readonly Socket _socket;
    private readonly byte[] _wanted;
    private readonly byte[] _endMarker = Guid.NewGuid().ToByteArray();
    private readonly HashSet<int> _ports = [];
    private readonly Task _listening;

    /// <summary>Starts the capture.</summary>
    /// <param name="wanted">The bytes to search for.</param>
    public PacketCapture(ReadOnlySpan<byte> wanted)
    {
        _wanted = wanted.ToArray();
        _socket = new(AddressFamily.Packet, SocketType.Raw, (ProtocolType)(ushort)IPAddress.HostToNetworkOrder((short)EveryProtocol));
        _socket.SetRawSocketOption(SocketLevel, ForceReceiveBuffer, BitConverter.GetBytes(BufferBytes));
        _listening = Task.Factory.StartNew(Listen, TaskCreationOptions.LongRunning);
    }

    /// <summary>Gets the number of captured packets.</summary>
    public int Packets { get; private set; }

    /// <summary>Stops the capture and returns the ports between which the bytes were seen.</summary>
    public async Task<IReadOnlySet<int>> EndAsync()
    {
        // The listener may lag. It has read all earlier packets when it reaches this one.
        using var loopback = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await loopback.SendAsync(_endMarker, (IPEndPoint)loopback.Client.LocalEndPoint!);
        await _listening.WaitAsync(TimeSpan.FromSeconds(30));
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
                if (frame.AsSpan(0, length).EndsWith(_endMarker))
                {
                    return;
                }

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
