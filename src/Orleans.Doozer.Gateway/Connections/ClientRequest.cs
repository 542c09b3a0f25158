using System.Diagnostics;
using System.Text;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>A request in progress.</summary>
/// <param name="session">The state of the connection that received the request.</param>
/// <param name="message">The decoded request.</param>
/// <param name="runner">The connection's runner, which enforces its limits.</param>
internal sealed class ClientRequest(Session session, IncomingRequest message, RequestRunner runner)
{
    // A compiled pattern uses about 1 KB per 64 characters and is matched against every change, so long patterns cost more.
    public const int PatternCharsPerCost = 16;

    public Session Session { get; } = session;

    public IncomingRequest Message { get; } = message;

    /// <summary>Gets the cost charged to the limits on waiting requests, or 0 while the request holds a running slot.</summary>
    public int WaitCost { get; private set; }

    /// <summary>Gets the path or pattern, or null if absent. Invalid UTF-8 decodes to a character that no path allows.</summary>
    public string? Path { get; } = message.HasPath ? Encoding.UTF8.GetString(message.Path.Span) : null;

    /// <summary>Gets the author of a change: the access token's name if there is one, otherwise the client's claim.</summary>
    public string? Author => Session.Principal.Token is { } token ? AuthorName.OfToken(token)
        : Message.HasAuthor ? AuthorName.SanitizeClaimed(Encoding.UTF8.GetString(Message.Author.Span)) : null;

    /// <summary>Gets or sets the large message that becomes the response's value once there is memory to encode it.</summary>
    public IMessage? Body { get; set; }

    /// <summary>Gets or sets the action that reverts a read's effect if its response is discarded for lack of memory.</summary>
    public Action? Undo { get; set; }

    /// <summary>Gets how many responses were sent ahead of the last one.</summary>
    public int Pushed { get; private set; }

    /// <summary>Gets the <see cref="Stopwatch"/> timestamp of the latest of them.</summary>
    public long PushedAt { get; private set; }

    /// <inheritdoc cref="RequestRunner.TryPush"/>
    public bool TryPush(Response response)
    {
        if (!runner.TryPush(Message, response))
        {
            return false;
        }

        Pushed++;
        PushedAt = Stopwatch.GetTimestamp();
        return true;
    }

    /// <summary>Creates a response whose value is a message that may contain files.</summary>
    public Response Answer(long revision, IMessage body)
    {
        if (body.CalculateSize() <= TransferBudget.SmallBytes)
        {
            return new() { Rev = revision, Value = body.ToByteString() };
        }

        Body = body;
        return new() { Rev = revision };
    }

    /// <summary>
    /// Returns the state to read. Without a revision, the read is linearizable. With one, it returns the store as of exactly that
    /// revision, waiting for it if necessary. As in the original Doozer, revisions of 0 or less mean 1.
    /// </summary>
    public async Task<StoreView> ReadAsync(ReadScope scope)
    {
        if (!Message.HasRev)
        {
            // The store gives each read a deadline, and a cancellation token would cost a registration per read.
            return await Session.Node.ReadAsync(DoozerRead.Linearizable, CancellationToken.None);
        }

        var revision = new Revision(Math.Max(Message.Rev, 1));
        if (revision > Session.Node.Current.Revision)
        {
            // As in the original Doozer, this is a watch on all files: it has no deadline and counts as a waiting request.
            await WaitAsync(Glob.Everything.Pattern, revision);
        }

        return await Session.Node.ReadWithinAsync(scope, DoozerRead.At(revision), Session.Aborted);
    }

    /// <summary>Waits for the first matching change at or after a revision.</summary>
    public Task<DoozerEvent> WaitAsync(string glob, Revision from)
    {
        MarkWaiting(glob);
        return Session.WaitAsync(glob, from);
    }

    /// <summary>Marks the request as waiting for a change that matches a pattern.</summary>
    public void MarkWaiting(string glob) => MarkWaiting(CostOf(glob));

    /// <summary>Returns the cost of a watched pattern toward the limits on waiting requests.</summary>
    public static int CostOf(string glob) => 1 + (glob.Length / PatternCharsPerCost);

    /// <summary>Marks the request as waiting for a future revision, at a cost of <paramref name="count"/>.</summary>
    public void MarkWaiting(int count)
    {
        if (!TryMarkWaiting(count))
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"at most {Session.Options.MaxWaiting} requests of one connection, {Session.Options.MaxWaitingOfAddress} of one "
                + $"address and {Session.Options.MaxWaitingOfToken} of one access token may wait for a "
                + $"future revision; every {PatternCharsPerCost} characters of a pattern count as one more");
        }
    }

    /// <summary>Marks the request as waiting, or returns false if that would exceed a limit.</summary>
    public bool TryMarkWaiting(int count)
    {
        if (WaitCost == 0 && runner.TryPark(count))
        {
            WaitCost = count;
        }

        return WaitCost > 0;
    }
}
