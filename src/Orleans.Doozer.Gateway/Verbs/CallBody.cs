using System.Diagnostics.CodeAnalysis;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>The message that TXN and LEASE carry in <c>value</c>.</summary>
internal static class CallBody
{
    /// <summary>Reads it; false with a refusal when it is absent, broken, or has a field that this version does not know.</summary>
    public static bool TryRead<T>(
        ClientRequest request, MessageParser<T> parser, [NotNullWhen(true)] out T? call, [NotNullWhen(false)] out Response? refusal)
        where T : IMessage<T>
    {
        (call, refusal) = (default, null);
        if (!request.Message.HasValue)
        {
            refusal = Refusals.MissingArgument();
            return false;
        }

        try
        {
            // What is unknown takes part in the size unless it is dropped.
            call = parser.ParseFrom(request.Message.Value);
            refusal = call.CalculateSize() == parser.WithDiscardUnknownFields(true).ParseFrom(request.Message.Value).CalculateSize()
                ? null
                : Refusals.Other("the request has a field that this node's version does not support; nothing was changed; upgrade the nodes first");
        }
        catch (InvalidProtocolBufferException problem)
        {
            refusal = Refusals.Other($"the value is not a valid {typeof(T).Name}; nothing was changed: {problem.Message}");
        }

        return refusal is null;
    }
}
