using System.Buffers.Binary;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Hosting;

/// <summary>Sends an error to plaintext clients of a TLS listener, which would otherwise see only a closed connection.</summary>
internal static class PlaintextDetector
{
    private static readonly TimeSpan FirstByteTimeout = TimeSpan.FromSeconds(10);

    public static async Task RejectPlaintextAsync(ConnectionContext connection, ConnectionDelegate next, TimeProvider clock)
    {
        var input = connection.Transport.Input;

        // ConnectionClosed is not used here: it also fires on a half-close, after which the client may still read.
        using var timeout = new CancellationTokenSource(FirstByteTimeout, clock);
        ReadResult read;
        try
        {
            read = await input.ReadAsync(timeout.Token);
        }
        catch (Exception exception) when (exception is OperationCanceledException or IOException)
        {
            // The connection was idle, reset or aborted before its first byte. Kestrel would log that as a server error.
            return;
        }

        var isEncrypted = read.Buffer.IsEmpty || Handshake.IsEncrypted(read.Buffer.FirstSpan);
        input.AdvanceTo(read.Buffer.Start);
        if (isEncrypted)
        {
            await next(connection);
            return;
        }

        var refusal = ErrorResponses.Other(Handshake.Wanted);
        var output = connection.Transport.Output;
        BinaryPrimitives.WriteInt32BigEndian(output.GetSpan(sizeof(int)), refusal.CalculateSize());
        output.Advance(sizeof(int));
        refusal.WriteTo(output);
        await output.FlushAsync(timeout.Token);
        await Linger.AfterRejectionAsync(connection, clock);
    }
}
