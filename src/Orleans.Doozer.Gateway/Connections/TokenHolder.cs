using System.Security.Cryptography.X509Certificates;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// Judges the holder of an access token. What the token allows stands in the log, so a majority must say what it is now. Without one the
/// node's own copy says it, for what comes out of that same copy: STATUS, reads of a revision, and watches. If the token was taken back
/// since, the copy lacks that, and so it lacks everything that came later: the holder sees only what the token allowed then. All else waits
/// until a majority has confirmed the token: writes, leases and reads of the newest state.
/// </summary>
internal sealed class TokenHolder(Session session, X509Certificate2 certificate, string name, TimeProvider clock)
{
    /// <summary>A majority needs a few milliseconds, and 'doozer status' gives a node two seconds.</summary>
    private static readonly TimeSpan Patience = TimeSpan.FromMilliseconds(300);

    private readonly Lock _lock = new();
    private readonly string _key = AccessToken.KeyOf(certificate);
    private string _path = AccessEntry.PathOf(name);
    private Revision _entry;
    private Revision _seen;
    private Task<bool>? _judging;

    /// <summary>Gives the connection the token's rights; false when nobody knows the token.</summary>
    /// <exception cref="DoozerUnavailableException">No majority answers, and the node's copy lacks the token.</exception>
    public async Task<bool> AdmitAsync()
    {
        var judging = session.Node.ReadAsync(DoozerRead.Linearizable, session.Aborted);
        await ((Task)judging).WaitAsync(Patience, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var isSure = judging.IsCompletedSuccessfully || !session.Node.HasJoined || Find(session.Node.Current) is null;
        var view = isSure ? await judging : session.Node.Current;
        if (Find(view) is not { } found)
        {
            return false;
        }

        (_path, _entry, _seen) = (found.Path, found.Revision, view.Revision);
        session.Credentials.UseToken(found);
        session.Who += $" with the access token '{name}'";
        session.Unconfirmed = isSure ? null : this;
        return true;
    }

    /// <summary>Completes when the rights change: the connection has to end then, with all its watches. The client may come again and finds
    /// the new ones.</summary>
    public async Task WaitForChangeAsync()
    {
        try
        {
            await session.WaitAsync(_path, _seen.Next);
        }
        catch (DoozerException)
        {
            // Nobody knows any more what became of the token.
        }
    }

    /// <summary>Carries out a request of a holder whom no majority has confirmed yet.</summary>
    /// <exception cref="DoozerUnavailableException">The node had no data when the holder came.</exception>
    public async Task<Response> RunAsync(ClientRequest request)
    {
        if (!_entry.IsFile)
        {
            throw new DoozerUnavailableException("cannot verify the access token: this node had no data when the connection opened; reconnect, or use another node");
        }

        if (!VerbTable.IsLocal(request))
        {
            await ConfirmAsync();
        }

        // What was waited for is newer than the copy by which the token was judged.
        var response = await VerbTable.RunAsync(request);
        if (Math.Max(request.Message.Rev, response.Rev) > _seen.Value)
        {
            await ConfirmAsync();
        }

        return response;
    }

    /// <summary>Requests that come together share one judgement.</summary>
    private async Task ConfirmAsync()
    {
        Task<bool> judging;
        lock (_lock)
        {
            _judging = _judging is { IsFaulted: false, IsCanceled: false } ? _judging : IsSameAsync();
            judging = _judging;
        }

        if (!await judging)
        {
            throw new DoozerException(DoozerErrorCode.AccessDenied, AccessToken.Unknown);
        }

        session.Unconfirmed = null;
    }

    private async Task<bool> IsSameAsync() =>
        Find(await session.Node.ReadAsync(DoozerRead.Linearizable, session.Aborted)) is { } found && found.Revision == _entry;

    private StoredToken? Find(StoreView view) => Principal.FindToken(view, name, _key);
}
