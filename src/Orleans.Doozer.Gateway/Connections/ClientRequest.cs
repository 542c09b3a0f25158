using System.Text;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.KeyStore;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>One request while it is carried out.</summary>
/// <param name="session">The connection that it came on.</param>
/// <param name="message">What was sent.</param>
/// <param name="tryPark">Moves the request from those that run to those that wait, where it counts as so many; false when too many wait.</param>
internal sealed class ClientRequest(Session session, IncomingRequest message, Func<int, bool> tryPark)
{
    // A compiled pattern takes a kilobyte for every 64 characters, and each change is compared with it.
    public const int PatternPart = 16;

    /// <summary>The connection.</summary>
    public Session Session { get; } = session;

    /// <summary>What was sent.</summary>
    public IncomingRequest Message { get; } = message;

    /// <summary>As how many it counts among those that wait for the future; 0 while it holds a slot of those that run.</summary>
    public int Parked { get; private set; }

    /// <summary>The path or pattern; null when the field is absent. Bytes that are no UTF-8 become a character that no path holds.</summary>
    public string? Path { get; } = message.HasPath ? Encoding.UTF8.GetString(message.Path.Span) : null;

    /// <summary>Whose change it is: what the access token proves, otherwise what the client says.</summary>
    public string? Author => Session.Principal.Token is { } token ? AuthorName.OfToken(token)
        : Message.HasAuthor ? AuthorName.Claimed(Encoding.UTF8.GetString(Message.Author.Span)) : null;

    /// <summary>
    /// The state to read. Without a revision: the current one, never stale. With one: the store exactly as of it, where 0 and less mean
    /// 1, as in Doozer; a revision that is still to come is waited for.
    /// </summary>
    public async Task<StoreView> ReadAsync()
    {
        if (!Message.HasRev)
        {
            // Not for as long as the connection lasts: the store gives each read a deadline, and a token costs every one a registration.
            return await Session.Node.ReadAsync(DoozerRead.Linearizable, CancellationToken.None);
        }

        var revision = new Revision(Math.Max(Message.Rev, 1));
        if (revision > Session.Node.Current.Revision)
        {
            // As Doozer does it: a watch over everything. So it may take as long as it likes and is bounded like all that waits.
            await WaitAsync(Glob.Everything.Pattern, revision);
        }

        return await Session.Node.ReadAsync(DoozerRead.At(revision), Session.Aborted);
    }

    /// <summary>The first change that matches, on or after a revision.</summary>
    public Task<DoozerEvent> WaitAsync(string glob, Revision from)
    {
        Park(glob);
        return Session.WaitAsync(glob, from);
    }

    /// <summary>It waits for a change that matches.</summary>
    public void Park(string glob) => Park(CostOf(glob));

    /// <summary>As how many a pattern counts that is watched.</summary>
    public static int CostOf(string glob) => 1 + (glob.Length / PatternPart);

    /// <summary>It waits for the future, and counts as so many.</summary>
    public void Park(int count)
    {
        if (Parked > 0)
        {
            return;
        }

        if (!tryPark(count))
        {
            throw new DoozerException(
                DoozerErrorCode.LimitExceeded,
                $"at most {Session.Options.MaxWaiting} requests of one connection, {Session.Options.MaxWaitingOfAddress} of one address and {Session.Options.MaxWaitingOfToken} of one access token may wait for a "
                + $"future revision; every {PatternPart} characters of a pattern count as one more");
        }

        Parked = count;
    }
}
