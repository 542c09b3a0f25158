using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using Google.Protobuf;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.SystemTests;

/// <summary>A client that probes each port of a node with that port's protocol.</summary>
internal static class PortProbe
{
    // These are the offsets from a node's -l port to its other ports.
    public const int Doozer = 0;
    public const int Silo = 10_000;
    public const int Register = 15_000;
    public const int Gateway = 20_000;

    /// <summary>Sends a valid request for the port and reads until the node closes the connection or stops sending.</summary>
    public static async Task<string> ProbeAsync(DoozerdProcess node, int offset, ClusterIdentity? identity)
    {
        using var client = new TcpClient();
        await client.ConnectAsync(node.Address.Host, node.Port + offset);
        using var timeout = new CancellationTokenSource(Deadline.Of(10));
        var got = new MemoryStream();
        try
        {
            await using var stream = identity is null ? client.GetStream() : await EncryptAsync(client.GetStream(), identity, timeout.Token);
            await stream.WriteAsync(Question(offset), timeout.Token);
            client.Client.Shutdown(SocketShutdown.Send);
            await stream.CopyToAsync(got, timeout.Token);
        }
        catch (IOException)
        {
            // The node closed the connection.
        }

        return Encoding.UTF8.GetString(got.ToArray());
    }

    /// <summary>Starts TLS without validating the server's certificate.</summary>
    private static async Task<Stream> EncryptAsync(Stream stream, ClusterIdentity identity, CancellationToken stop)
    {
        var options = identity.ForClient("doozer");
#pragma warning disable CA5359 // That is what the test is about.
        options.RemoteCertificateValidationCallback = (_, _, _, _) => true;
#pragma warning restore CA5359
        var encrypted = new SslStream(stream);
        await encrypted.AuthenticateAsClientAsync(options, stop);
        return encrypted;
    }

    private static byte[] Question(int offset)
    {
        if (offset == Doozer)
        {
            var status = new Request { Tag = 1, Verb = DoozerVerb.Status }.ToByteArray();
            return [0, 0, 0, (byte)status.Length, .. status];
        }

        byte[] hello = [0xD2, 2, .. Encoding.UTF8.GetBytes("""{"ClusterId":"","To":"","Request":{"$type":"hello"}}""")];
        return [(byte)hello.Length, 0, 0, 0, .. hello];
    }
}
