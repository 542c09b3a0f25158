using System.Buffers.Binary;
using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Authentication;
using System.Security.Cryptography;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer;

/// <summary>
/// A connection to a client port that uses only blocking calls, because .NET completes asynchronous ones on the thread pool.
/// Every failure is an <see cref="IOException"/>, after which the connection must be disposed.
/// </summary>
internal sealed class BlockingConnection(ServerAddress address) : IDisposable
{
    private volatile Socket? _socket;
    private volatile bool _hasTimedOut;
    private Stream _stream = Stream.Null;
    private IDisposable? _trust;

    public ServerAddress Address => address;

    public static string DescribeError(Response response) =>
        $"{ServerError.Name(response.ErrCode)} {ServerError.Printable(response.ErrDetail)}";

    /// <summary>Connects, authenticates and selects the URI's store.</summary>
    public RouteAnswer Open(DoozerUri uri, TimeSpan timeout) => Within(timeout, () =>
    {
        var socket = Connect();
        _stream = new NetworkStream(socket);
        if (uri.Identity is { } identity)
        {
            var encrypted = new SslStream(_stream);
            _stream = encrypted;
            encrypted.AuthenticateAsClient(identity.ForClient(address.Host));
            _trust = identity.WhileAccepted(encrypted.RemoteCertificate, socket.Dispose);
        }

        if (uri.SecretKey is { } key)
        {
            Require(DoozerVerb.Access, ByteString.CopyFromUtf8(key));
        }

        return RouteAnswer.Parser.ParseFrom(Require(DoozerVerb.Route, new RouteCall { Store = uri.Store }.ToByteString()));
    });

    /// <summary>Sends requests together, and returns their responses in the same order.</summary>
    public Response[] Call(Request[] requests, TimeSpan timeout) => Within(timeout, () => Exchange(requests));

    public void Dispose()
    {
        _trust?.Dispose();
        _socket?.Dispose();
        _stream.Dispose();
    }

    private T Within<T>(TimeSpan timeout, Func<T> operation)
    {
        using var timer = DedicatedTimers.Instance.CreateTimer(_ => Abort(), null, timeout, Timeout.InfiniteTimeSpan);
        try
        {
            return operation();
        }
        catch (Exception exception) when (exception is IOException or SocketException or InvalidOperationException
            or AuthenticationException or CryptographicException or ArgumentException)
        {
            var reason = _hasTimedOut ? $"no answer within {timeout.TotalSeconds:0.##} s" : exception.Message;
            throw new IOException(reason, exception);
        }
    }

    /// <summary>Interrupts a blocked call. A socket's own timeouts would not cover connecting, or a trickle of bytes.</summary>
    private void Abort()
    {
        _hasTimedOut = true;
        _socket?.Dispose();
    }

    private Socket Connect()
    {
        var failure = new SocketException((int)SocketError.HostNotFound);

        // A node listens on its name's IPv4 address if there is one.
        foreach (var ip in Dns.GetHostAddresses(address.Host).OrderBy(ip => ip.AddressFamily != AddressFamily.InterNetwork))
        {
            var socket = new Socket(ip.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
            Interlocked.Exchange(ref _socket, socket)?.Dispose();
            ObjectDisposedException.ThrowIf(_hasTimedOut, this);
            try
            {
                socket.Connect(ip, address.Port);
                return socket;
            }
            catch (SocketException exception)
            {
                failure = exception;
            }
        }

        throw failure;
    }

    private ByteString Require(int verb, ByteString value)
    {
        var response = Exchange([new() { Verb = verb, Value = value }])[0];
        return response.HasErrCode ? throw new IOException(DescribeError(response)) : response.Value;
    }

    private Response[] Exchange(Request[] requests)
    {
        using var frames = new MemoryStream();
        Span<byte> header = stackalloc byte[sizeof(int)];
        foreach (var (tag, request) in requests.Index())
        {
            request.Tag = tag;
            BinaryPrimitives.WriteInt32BigEndian(header, request.CalculateSize());
            frames.Write(header);
            frames.Write(request.ToByteArray());
        }

        frames.WriteTo(_stream);
        var responses = new Response[requests.Length];
        for (var i = 0; i < responses.Length; i++)
        {
            var response = Read();
            if (!response.HasTag || (uint)response.Tag >= responses.Length || responses[response.Tag] is not null)
            {
                throw new IOException($"its response matches no request: {ServerError.Printable(response.ErrDetail)}");
            }

            responses[response.Tag] = response;
        }

        return responses;
    }

    private Response Read()
    {
        Span<byte> header = stackalloc byte[sizeof(int)];
        _stream.ReadExactly(header);
        var length = BinaryPrimitives.ReadUInt32BigEndian(header);
        if (length > FrameReader.FrameBytesMax)
        {
            throw new IOException($"it announced a response of {length} bytes");
        }

        var frame = new byte[length];
        _stream.ReadExactly(frame);
        return Response.Parser.ParseFrom(frame);
    }
}
