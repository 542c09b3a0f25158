using System.Security.Claims;
using System.Text.Encodings.Web;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>Authenticates a session by its cookie. Each sign-in starts a new session and closes the previous one, which prevents
/// session fixation: the old cookie never gains the new permissions.</summary>
internal sealed class SessionHandler(
    IOptionsMonitor<AuthenticationSchemeOptions> schemes, ILoggerFactory loggers, UrlEncoder encoder, SessionStore sessions,
    DoozerViewerOptions options)
    : SignInAuthenticationHandler<AuthenticationSchemeOptions>(schemes, loggers, encoder)
{
    public const string SchemeName = "session";

    /// <summary>Configures a cookie that scripts and other sites cannot use. Browsers send cookies to all ports of a host, so the
    /// name includes the port.</summary>
    public static void ConfigureCookie(CookieBuilder cookie, DoozerViewerOptions options, string name)
    {
        var isSecure = options.Identity is not null;
        cookie.Name = $"{(isSecure ? "__Host-" : "")}doozer-{name}-{options.Address.Port}";
        cookie.HttpOnly = true;
        cookie.SameSite = SameSiteMode.Strict;
        cookie.SecurePolicy = isSecure ? CookieSecurePolicy.Always : CookieSecurePolicy.None;
        cookie.Path = "/";
    }

    protected override Task<AuthenticateResult> HandleAuthenticateAsync() => Task.FromResult(
        Request.Cookies[Cookie.Name!] is { } name && sessions.Find(name) is { } principal
            ? AuthenticateResult.Success(new(principal, SchemeName))
            : AuthenticateResult.NoResult());

    protected override Task HandleSignInAsync(ClaimsPrincipal user, AuthenticationProperties? properties)
    {
        EndCurrent();
        sessions.Begin(user);
        Response.Cookies.Append(Cookie.Name!, SessionStore.IdOf(user)!, Cookie.Build(Context));
        return Task.CompletedTask;
    }

    protected override Task HandleSignOutAsync(AuthenticationProperties? properties)
    {
        EndCurrent();
        Response.Cookies.Delete(Cookie.Name!, Cookie.Build(Context));
        return Task.CompletedTask;
    }

    private CookieBuilder Cookie
    {
        get
        {
            var cookie = new CookieBuilder { MaxAge = options.SessionTime };
            ConfigureCookie(cookie, options, "session");
            return cookie;
        }
    }

    private void EndCurrent()
    {
        if (Request.Cookies[Cookie.Name!] is { } name)
        {
            sessions.End(name);
        }
    }
}
