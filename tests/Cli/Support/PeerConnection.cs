using System.Buffers.Binary;
using System.Net.Sockets;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests.Support;

/// <summary>The server side of one connection. It implements the wire format independently of the code under test.</summary>
internal sealed class PeerConnection(Socket socket, bool isOld, bool answersKeepAlives, CancellationToken cancellationToken)
    : IDisposable
{
    private readonly NetworkStream stream = new(socket, ownsSocket: true);

    /// <summary>
    /// Receives the next request, and throws if the client has disconnected. An old server automatically answers verbs that the
    /// original Doozer lacks.
    /// </summary>
    internal async Task<Request> ReceiveAsync()
    {
        while (true)
        {
            Request request = await ReceiveSkippingKeepAlivesAsync();
            if (!isOld || request.Verb < DoozerVerb.Status)
            {
                return request;
            }

            await AnswerAsync(request, new Response { ErrCode = ServerError.UnknownVerb });
        }
    }

    /// <summary>Receives the next request and asserts its verb.</summary>
    internal async Task<Request> ExpectAsync(int verb)
    {
        Request request = await ReceiveAsync();
        Assert.Equal(verb, request.Verb);
        return request;
    }

    internal async Task AnswerAllAsync(Func<Request, Response> answer)
    {
        while (true)
        {
            Request request = await ReceiveAsync();
            await AnswerAsync(request, answer(request));
        }
    }

    internal Task AnswerAsync(Request request, Response response)
    {
        response.Tag = request.Tag;
        return SendAsync(Frame(response));
    }

    internal async Task SendAsync(ReadOnlyMemory<byte> bytes)
    {
        await stream.WriteAsync(bytes, cancellationToken);
        await stream.FlushAsync(cancellationToken);
    }

    /// <summary>Answers only keepalives until the client disconnects or the test completes.</summary>
    internal async Task WaitForClientToLeaveAsync()
    {
        try
        {
            while (true)
            {
                await ReceiveSkippingKeepAlivesAsync();
            }
        }
        catch (EndOfStreamException)
        {
            // The client has closed the connection.
        }
    }

    internal static byte[] Frame(Response response)
    {
        byte[] body = response.ToByteArray();
        byte[] frame = new byte[4 + body.Length];
        BinaryPrimitives.WriteInt32BigEndian(frame, body.Length);
        body.CopyTo(frame, 4);
        return frame;
    }

    public void Dispose() => stream.Dispose();

    private async Task<Request> ReceiveSkippingKeepAlivesAsync()
    {
        while (true)
        {
            byte[] header = new byte[4];
            await stream.ReadExactlyAsync(header, cancellationToken);
            byte[] body = new byte[BinaryPrimitives.ReadInt32BigEndian(header)];
            await stream.ReadExactlyAsync(body, cancellationToken);
            Request request = Request.Parser.ParseFrom(body);
            if (!answersKeepAlives || request.Verb != DoozerVerb.Self)
            {
                return request;
            }

            await AnswerAsync(request, new Response());
        }
    }
}
