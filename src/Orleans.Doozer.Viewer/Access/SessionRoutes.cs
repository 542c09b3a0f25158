using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Http.HttpResults;
using Microsoft.AspNetCore.Routing;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>The routes that sign in, sign out and return the session state that the page needs at startup.</summary>
internal sealed class SessionRoutes(
    ViewerNode node, AccessPolicy policy, SessionStore sessions, IAntiforgery antiforgery)
{
    public void Map(IEndpointRouteBuilder routes)
    {
        // Without the casts, a method that takes only an HttpContext binds as a RequestDelegate, and its result is ignored.
        routes.MapMethods("/api/session", ApiRouting.ReadMethods, (Delegate)Get);
        routes.MapPost("/api/session", (Delegate)SignInAsync).WithMetadata(StrictInput.ReadsBody);
        routes.MapDelete("/api/session", (Delegate)SignOutAsync);
    }

    /// <summary>Returns the session and as much of the node's state as the caller may see.</summary>
    public SessionInfo Describe(HttpContext context, Caller caller, string? csrf)
    {
        var state = node.State;
        var info = new SessionInfo
        {
            Access = Name(caller.Level),
            SignedIn = caller.Session is not null,
            CanSignIn = policy.CanSignIn,
            Csrf = csrf,
            State = state.Name,
            Identity = IdentityOf(context, caller),
            User = UserOf(context, caller),
            Readable = caller.Token?.Readable.Select(static glob => glob.Pattern).ToList(),
        };
        if (caller.Level == AccessLevel.None)
        {
            return info;
        }

        info = info with { Reason = state.Reason, Stores = [.. state.StoreNames] };
        var serving = state.Find(StorePrefix.Of(context));
        if (caller.Token is { } token)
        {
            info = info with { Token = token.Token, Feeds = [.. FeedAccess.NamesFor(token)], Stores = [.. state.StoreNames.Take(1)] };
            serving = serving == state.Serving ? serving : null;
        }

        if (serving is null)
        {
            return info;
        }

        var status = serving.Store.Status;
        return info with
        {
            Node = status.Node.Value,
            Store = status.Store,
            ClusterName = status.ClusterName,
            DisplayName = status.DisplayName ?? status.ClusterName,
            ClusterId = status.ClusterId,
            Address = status.Address,
            Version = status.Version,
            Revision = status.Revision.Value,
            OldestRevision = status.OldestRevision.Value,
            MaxValueBytes = serving.Options.MaxValueBytes,
        };
    }

    private static string? IdentityOf(HttpContext context, Caller caller)
    {
        var user = UserOf(context, caller);
        if (caller.Token is not { } token)
        {
            return user;
        }

        return Hash($"{user}\n{string.Join<Glob>(' ', token.Readable)}\n{string.Join<Glob>(' ', token.Writable)}");
    }

    private static string? UserOf(HttpContext context, Caller caller)
    {
        if (caller is { Token: not null, Secret: { } text })
        {
            // A token is random, so its hash reveals nothing. The hash of a password would.
            return Hash(text);
        }

        if (caller.Session is null)
        {
            return $"anonymous {Name(caller.Level)}";
        }

        // A token's permissions are unknown while the node has no data.
        return SessionStore.TokenOf(context.User) is null ? $"secret {Name(caller.Level)}" : null;
    }

    private static string Hash(string text) => Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)));

    private static string Name(AccessLevel level) => level switch
    {
        AccessLevel.Write => "write",
        AccessLevel.Read => "read",
        _ => "none",
    };

    private JsonHttpResult<SessionInfo> Get(HttpContext context) =>
        Answer(context, context.Features.GetRequiredFeature<Caller>());

    private async Task<IResult> SignInAsync(HttpContext context)
    {
        var body = await ViewerJson.ReadAsync(context.Request, ViewerJson.Shapes.SignIn);
        if (await IdentifyAsync(context, body.Secret ?? "") is not { Secret: { } secret } known)
        {
            var message = policy.SecretsFor(AccessLevel.Read) is { Length: > 0 } names
                ? $"wrong secret or unknown access token; enter an access token, or this node's {names}"
                : "this node has no secret; start it with DOOZER_SECRET";
            throw new ViewerException(StatusCodes.Status401Unauthorized, "signIn", message);
        }

        if (known.Level == AccessLevel.None)
        {
            throw ViewerException.Forbidden(
                "token", "this access token may not read anything; give it permissions with 'doozer access change'");
        }

        var principal = SessionStore.CreatePrincipal(known.Level, known.Token is null ? null : secret);
        await context.SignInAsync(principal);
        context.User = principal;
        var caller = known with { Session = SessionStore.IdOf(principal) };
        if (known.Token is null && policy.RegisterRevocation(secret, () => sessions.End(caller.Session!)) is { } registration)
        {
            sessions.GetExpiryToken(caller.Session!).Register(registration.Dispose);
        }

        return Answer(context, caller);
    }

    /// <summary>Ignores the white space that is copied along with a secret, unless it is part of a password.</summary>
    private async Task<Caller?> IdentifyAsync(HttpContext context, string text)
    {
        var trimmed = text.Trim();
        var caller = await policy.IdentifyAsync(context, trimmed);
        if (caller is null && trimmed != text)
        {
            return await policy.IdentifyAsync(context, text);
        }

        return caller;
    }

    private async Task<IResult> SignOutAsync(HttpContext context)
    {
        await context.SignOutAsync();
        context.User = new();
        return Answer(context, policy.Anonymous(context));
    }

    private JsonHttpResult<SessionInfo> Answer(HttpContext context, Caller caller) => TypedResults.Json(
        Describe(context, caller, antiforgery.GetAndStoreTokens(context).RequestToken), ViewerJson.Shapes.SessionInfo);
}
