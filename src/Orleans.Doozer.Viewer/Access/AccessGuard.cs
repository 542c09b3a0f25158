using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>
/// Authenticates each request and rejects unknown host names, remote clients, cross-origin requests, CSRF and missing
/// permissions. It runs after routing and cookie authentication, and before every route handler.
/// </summary>
internal sealed class AccessGuard(
    RequestDelegate next, AccessPolicy policy, KnownHosts hosts, TokenSessions tokenSessions, IAntiforgery antiforgery)
{
    private const string BearerScheme = "Bearer ";

    public async Task InvokeAsync(HttpContext context)
    {
        var metadata = context.GetEndpoint()?.Metadata;
        if (metadata?.GetMetadata<Probe>() is not null)
        {
            await next(context);
            return;
        }

        hosts.Require(context.Request.Host);
        if (!policy.CanSignIn && !policy.IsAddressAllowed(context) && !HasBearer(context.Request))
        {
            throw ViewerException.Forbidden(
                "remote",
                "remote access is disabled; start the node with DOOZER_SECRET, or allow it "
                + "(doozerd: --web-remote, embedded: WebRemote)");
        }

        var bearer = await FindBearerAsync(context);
        var requirement = metadata?.GetMetadata<AccessRequirement>();
        var caller = bearer ?? await tokenSessions.FindCallerAsync(context, requirement) ?? policy.Anonymous(context);
        context.Features.Set(caller);
        var lacksSecret = requirement?.Level == AccessLevel.Write && caller.Session is null;
        await RequireSameOriginAsync(context, hasBearer: bearer is not null, lacksSecret);
        if (requirement?.Accepts(caller) == false)
        {
            throw ViewerException.Forbidden(
                "token",
                "access tokens are accepted only for files, transactions, leases, jobs, streams and metrics; "
                + "this route needs a secret");
        }

        RequireLevel(caller, requirement?.Level ?? AccessLevel.None);
        await next(context);
    }

    private async Task<Caller?> FindBearerAsync(HttpContext context) => !HasBearer(context.Request) ? null
        : await policy.IdentifyAsync(context, context.Request.Headers.Authorization.ToString()[BearerScheme.Length..].Trim())
            ?? throw new ViewerException(StatusCodes.Status401Unauthorized, "signIn",
                $"the Authorization header has a wrong secret or an unknown access token; {policy.RemedyFor(AccessLevel.Read)}");

    private static bool HasBearer(HttpRequest request) =>
        request.Headers.Authorization.ToString().StartsWith(BearerScheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>Checks Origin and the CSRF token, because a browser also sends cookies with requests from other sites.</summary>
    private async Task RequireSameOriginAsync(HttpContext context, bool hasBearer, bool lacksSecret)
    {
        var request = context.Request;
        var isMutation = !request.IsRead();
        if (!isMutation && !context.WebSockets.IsWebSocketRequest)
        {
            return;
        }

        // The scheme is not compared: behind a TLS-terminating proxy, the page uses HTTPS and the request arrives over HTTP.
        var origin = request.Headers.Origin.ToString();
        if (origin.Length > 0
            && !(Uri.TryCreate(origin, UriKind.Absolute, out var page)
                && page.Authority.Equals(request.Host.Value, StringComparison.OrdinalIgnoreCase)))
        {
            throw ViewerException.Forbidden(
                "origin",
                $"cross-origin request rejected: Origin '{Shorten(origin)}' does not match Host '{Shorten(request.Host.Value)}'; "
                + "send it from this node's web UI or without Origin. A proxy must forward Host unchanged, including the port");
        }

        if (isMutation && !hasBearer && !await antiforgery.IsRequestValidAsync(context))
        {
            // A valid CSRF header would not help a caller who has not signed in.
            throw ViewerException.Forbidden("csrf", lacksSecret
                ? $"writing requires a secret, and the request has none; {policy.RemedyFor(AccessLevel.Write)}"
                : $"the header {ViewerHost.CsrfHeader} is missing or has expired; send the csrf value from GET /api/session");
        }
    }

    private static string? Shorten(string? header) => header is { Length: > 100 } ? header[..100] : header;

    private void RequireLevel(Caller caller, AccessLevel needed)
    {
        if (caller.Level >= needed)
        {
            return;
        }

        throw caller.Level == AccessLevel.None
            ? new ViewerException(StatusCodes.Status401Unauthorized, "signIn", $"sign in first: {policy.RemedyFor(needed)}")
            : ViewerException.Forbidden("readOnly", $"access is read-only; to write, {policy.RemedyFor(needed)}");
    }
}
