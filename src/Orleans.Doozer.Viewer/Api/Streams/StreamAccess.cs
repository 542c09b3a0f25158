using Microsoft.AspNetCore.Http;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api.Streams;

/// <summary>
/// Applies access tokens to streams. A provider's directory is the unit, because a report on some of its files would misstate
/// which batch blocks a stream, and a command must not be denied after its first transaction.
/// </summary>
internal static class StreamAccess
{
    public static Glob GlobOf(StreamFiles provider) => Glob.Parse($"{provider.Root}/**");

    public static bool MayRead(this Principal? token, StreamFiles provider) => token?.AuthorizeRead(GlobOf(provider)) is null;

    public static bool MayWrite(this Caller caller, Glob files) =>
        caller.Level == AccessLevel.Write && (caller.Token is null || files.IsCoveredBy(caller.Token.Writable));

    /// <exception cref="ViewerException">The token does not allow writing every file that the pattern matches.</exception>
    public static void RequireWrite(this HttpContext context, Glob files)
    {
        var caller = TokenAuthorization.CallerOf(context);
        if (!caller.MayWrite(files))
        {
            throw ViewerException.Forbidden(
                "token",
                $"permission denied: the access token '{caller.Token?.Token}' may not write all of {files.Pattern}; "
                + "select a service that it may write, or use another token");
        }
    }
}
