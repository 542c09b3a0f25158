using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Parses the message that extension verbs such as TXN and LEASE carry in <c>value</c>.</summary>
internal static class CallBody
{
    /// <summary>Parses the message. Returns false with an error if it is absent, malformed or has an unknown field.</summary>
    public static bool TryRead<T>(
        ClientRequest request,
        MessageParser<T> parser,
        [NotNullWhen(true)] out T? call,
        [NotNullWhen(false)] out Response? refusal)
        where T : IMessage<T>
    {
        (call, refusal) = (default, null);
        if (!request.Message.HasValue)
        {
            refusal = ErrorResponses.MissingArgument();
            return false;
        }

        try
        {
            // Unknown fields count toward the size unless they are discarded, so a difference in size reveals them.
            call = parser.ParseFrom(request.Message.Value);
            var size = call.CalculateSize();
            var knownSize = parser.WithDiscardUnknownFields(true).ParseFrom(request.Message.Value).CalculateSize();
            refusal = size == knownSize
                ? null
                : ErrorResponses.Other(
                    "the request has a field that this node's version does not support; nothing was changed; "
                    + "upgrade the nodes first");
        }
        catch (InvalidProtocolBufferException problem)
        {
            refusal = ErrorResponses.Other($"the value is not a valid {typeof(T).Name}; nothing was changed: {problem.Message}");
        }

        return refusal is null;
    }
}
