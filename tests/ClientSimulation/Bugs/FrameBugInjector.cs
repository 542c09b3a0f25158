using System.Buffers.Binary;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Request = Orleans.Doozer.Protocol.Request;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Injects a bug into the shipping command by altering the requests that it sends.</summary>
internal sealed class FrameBugInjector(InjectedBug bug)
{
    private long _attempts;

    /// <summary>Returns the frames that the node receives instead of some whole frames.</summary>
    public byte[] Apply(byte[] frames)
    {
        var altered = new List<byte>();
        var header = new byte[sizeof(int)];
        for (var rest = frames.AsSpan(); !rest.IsEmpty;)
        {
            var end = header.Length + BinaryPrimitives.ReadInt32BigEndian(rest);
            var request = Request.Parser.ParseFrom(rest[header.Length..end]);
            rest = rest[end..];
            if (AlterCall(request) is { } call)
            {
                request.Value = call.ToByteString();
            }

            BinaryPrimitives.WriteInt32BigEndian(header, request.CalculateSize());
            altered.AddRange([.. header, .. request.ToByteArray()]);
        }

        return [.. altered];
    }

    private IMessage? AlterCall(Request request)
    {
        switch (bug, request.Verb)
        {
            case (InjectedBug.CommandRepeatsItsWrite, DoozerVerb.Transaction):
                var transaction = TransactionCall.Parser.ParseFrom(request.Value);
                _attempts++;
                transaction.Id.Sequence = _attempts;
                return transaction;
            case (InjectedBug.QuorumCheckIsLocal, DoozerVerb.Read):
                var read = ReadCall.Parser.ParseFrom(request.Value);
                if (read.Kind == ReadKind.Position)
                {
                    read.Consistency = (int)ReadConsistency.Local;
                }

                return read;
            case (InjectedBug.PollSkipsARevision, DoozerVerb.Follow):
                var poll = FollowCall.Parser.ParseFrom(request.Value);
                poll.Alone.From++;
                return poll;
            default:
                return null;
        }
    }
}
