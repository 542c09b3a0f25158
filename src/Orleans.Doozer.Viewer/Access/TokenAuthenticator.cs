using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Security;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>Authenticates access tokens against the state that the request reads; a write always needs a quorum.</summary>
internal sealed class TokenAuthenticator(ViewerNode node, ReadBarrier barrier)
{
    private const int KeysMax = 1000;

    // Deriving a token's key is the most expensive step, so keys are cached.
    private readonly ConcurrentDictionary<string, string> _keys = new(StringComparer.Ordinal);

    /// <summary>Returns the rights of a request's token, or null if the cluster does not know the token.</summary>
    /// <exception cref="DoozerUnavailableException">The check needs a quorum, and none responds.</exception>
    public async Task<Principal?> FindAsync(HttpContext context, string text)
    {
        if (TryParse(text) is not { } token)
        {
            return null;
        }

        if (node.State is { Serving: { } first } state && state.Find(StorePrefix.Of(context)) != first)
        {
            throw ViewerException.Forbidden(
                "token", $"access tokens are valid only in the store '{first.Store.Store}'; this store requires a secret");
        }

        var serving = node.Require(context);
        if (context.GetEndpoint()?.Metadata.GetMetadata<AccessRequirement>() is { IsLocal: true }
            && Find(token, await barrier.ReadAvailableAsync(context, serving)) is { } known)
        {
            return known;
        }

        if (context.Request.IsRead())
        {
            // Local state that lacks the token's revocation also lacks every later write, so a stale read reveals only what the
            // token was allowed to read. A token that stale state does not know may be new, and only a quorum can reject it.
            var rights = Find(token, await barrier.ReadLatestAsync(context, serving));
            if (rights is not null || !ReadBarrier.IsStale(context))
            {
                return rights;
            }
        }

        var confirmed = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        return Find(token, ReadBarrier.Pin(context, confirmed));
    }

    /// <summary>Returns the rights that a token has in the given state, or null if that state does not know the token.</summary>
    public Principal? Find(string text, StoreView view) => TryParse(text) is { } token ? Find(token, view) : null;

    private Principal? Find(AccessToken token, StoreView view) => Principal.FindToken(view, token.Name, KeyOf(token))?.Principal;

    private string KeyOf(AccessToken token)
    {
        if (_keys.Count >= KeysMax)
        {
            _keys.Clear();
        }

        return _keys.GetOrAdd(token.Secret, static (_, token) => token.Key, token);
    }

    private AccessToken? TryParse(string text)
    {
        try
        {
            // Only the derivation of its key shows that a token's secret is too weak.
            var token = AccessToken.Parse(text);
            _ = KeyOf(token);
            return token;
        }
        catch (FormatException)
        {
            return null;
        }
    }
}
