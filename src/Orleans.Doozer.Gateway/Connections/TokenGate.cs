using System.Security.Cryptography.X509Certificates;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// Authorizes a client that presents an access token. Tokens are stored in the log, so confirming one requires a majority.
/// </summary>
/// <remarks>
/// Without a majority, the local replica authorizes requests that are served from that same replica: STATUS, reads at a revision,
/// and watches. This is safe: a replica that lacks a revocation also lacks everything after it, so the client sees only data that
/// the token allowed at the time. Writes, leases and reads of the latest state wait until a majority confirms the token.
/// </remarks>
internal sealed class TokenGate(Session session, X509Certificate2 certificate, string name, TimeProvider clock)
{
    /// <summary>A majority responds within a few milliseconds, and 'doozer status' allows each node two seconds.</summary>
    private static readonly TimeSpan QuorumTimeout = TimeSpan.FromMilliseconds(300);

    private readonly Lock _lock = new();
    private readonly string _key = AccessToken.KeyOf(certificate);
    private string _path = AccessEntry.PathOf(name);
    private Revision _tokenRevision;
    private Revision _checkedRevision;
    private Task<bool>? _confirmation;

    /// <summary>Grants the token's permissions to the connection. Returns false if the token is unknown.</summary>
    /// <exception cref="DoozerUnavailableException">No majority responds, and the local replica lacks the token.</exception>
    public async Task<bool> AuthenticateAsync()
    {
        var confirmation = session.Node.ReadAsync(DoozerRead.Linearizable, session.Aborted);
        await ((Task)confirmation).WaitAsync(QuorumTimeout, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        var useQuorum = confirmation.IsCompletedSuccessfully || !session.Node.HasJoined || Find(session.Node.Current) is null;
        var view = useQuorum ? await confirmation : session.Node.Current;
        if (Find(view) is not { } found)
        {
            return false;
        }

        (_path, _tokenRevision, _checkedRevision) = (found.Path, found.Revision, view.Revision);
        session.Credentials.UseToken(found);
        session.AuditIdentity += $" with the access token '{name}'";
        session.UnconfirmedToken = useQuorum ? null : this;
        return true;
    }

    /// <summary>Waits until the token changes. The connection and its watches must then close; the client may reconnect to get
    /// the new permissions.</summary>
    public async Task WaitForChangeAsync()
    {
        try
        {
            // Each poll starts from the current state, so that a flood which compacts the history closes no connection.
            while (FindUnchangedRevision() is { } revision)
            {
                session.InputClosed.ThrowIfCancellationRequested();
                var reply = await session.Node.WatchAsync(
                    WatchOwner.Node, new(_path, revision.Next, session.Options.MaxWait, 1), session.InputClosed);
                if (reply.Events.Length > 0 || reply.Status.Error is not (DoozerErrorCode.None or DoozerErrorCode.TooLate))
                {
                    return;
                }
            }
        }
        catch (DoozerException)
        {
            // The token's state is now unknown, so it is treated as changed.
        }
    }

    /// <summary>Runs a request of a client whose token a majority has not confirmed yet.</summary>
    /// <exception cref="DoozerUnavailableException">The node had no data when the client connected.</exception>
    public async Task<Response> RunAsync(ClientRequest request)
    {
        if (!_tokenRevision.IsFile)
        {
            throw new DoozerUnavailableException(
                "cannot verify the access token: this node had no data when the connection opened; "
                + "reconnect, or use another node");
        }

        if (!VerbTable.IsLocal(request))
        {
            await ConfirmAsync();
        }

        // A request that waited may return data newer than the view in which the token was checked.
        var response = await VerbTable.RunAsync(request);
        if (Math.Max(request.Message.Rev, response.Rev) > _checkedRevision.Value)
        {
            await ConfirmAsync();
        }

        return response;
    }

    /// <summary>Confirms the token with a majority. Concurrent requests share one confirmation.</summary>
    private async Task ConfirmAsync()
    {
        Task<bool> confirmation;
        lock (_lock)
        {
            _confirmation = _confirmation is { IsFaulted: false, IsCanceled: false } ? _confirmation : IsUnchangedAsync();
            confirmation = _confirmation;
        }

        if (!await confirmation)
        {
            throw new DoozerException(DoozerErrorCode.AccessDenied, AccessToken.Unknown);
        }

        session.UnconfirmedToken = null;
    }

    private async Task<bool> IsUnchangedAsync() =>
        Find(await session.Node.ReadAsync(DoozerRead.Linearizable, session.Aborted)) is { } found
        && found.Revision == _tokenRevision;

    /// <summary>Returns the node's current revision, or null if the token has changed.</summary>
    private Revision? FindUnchangedRevision()
    {
        var view = session.Node.Current;
        return view.Stat(_path).Revision == _tokenRevision ? view.Revision : null;
    }

    private StoredToken? Find(StoreView view) => Principal.FindToken(view, name, _key);
}
