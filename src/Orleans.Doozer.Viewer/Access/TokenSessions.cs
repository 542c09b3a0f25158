using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>
/// Gives a session the current permissions of the access token that opened it, and closes it when the token is revoked. The
/// token is checked on every request, exactly like a bearer token.
/// </summary>
internal sealed class TokenSessions(ViewerNode node, SessionStore sessions, TokenAuthenticator tokens)
{
    /// <summary>Returns the caller of the request's session, or null if there is none.</summary>
    public async Task<Caller?> FindCallerAsync(HttpContext context, AccessRequirement? requirement)
    {
        if (SessionStore.TokenOf(context.User) is not { } text || SessionStore.IdOf(context.User) is not { } session)
        {
            return SessionStore.FindCaller(context.User);
        }

        Principal? token;
        if (requirement is not null)
        {
            token = await tokens.FindAsync(context, text);
        }
        else if (node.State.Serving is { Store.HasJoined: true } serving)
        {
            // The page's files and the session route must respond without a quorum.
            token = tokens.Find(text, serving.Store.Current);
        }
        else
        {
            // The permissions are unknown while the node has no data. The page waits, and no route with data accepts this caller.
            return new(AccessLevel.Read, session);
        }

        if (token is null)
        {
            sessions.End(session);
            return null;
        }

        return Caller.OfToken(token, text, session);
    }

    /// <summary>
    /// Determines whether a caller's token still has the same permissions in the node's current state. That state is at least as
    /// new as any data that was read before the call.
    /// </summary>
    public bool IsUnchanged(Caller caller, ServingNode serving)
    {
        if (caller is not { Token: { } before, Secret: { } text, Session: { } session })
        {
            return true;
        }

        if (tokens.Find(text, serving.Store.Current) is not { } now)
        {
            sessions.End(session);
            return false;
        }

        return PatternsOf(now).SequenceEqual(PatternsOf(before));
    }

    private static IEnumerable<string> PatternsOf(Principal token) =>
        token.Readable.Concat(token.Writable).Select(static glob => glob.Pattern);
}
