using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Viewer.Access;

/// <summary>Enforces an access token's path permissions. <see cref="AccessGuard"/> has authorized all other callers.</summary>
internal static class TokenAuthorization
{
    /// <exception cref="ViewerException">The token does not allow reading the file.</exception>
    public static void RequireRead(this HttpContext context, string path) =>
        Require(CallerOf(context).Token?.AuthorizeRead(path));

    /// <exception cref="ViewerException">The token does not allow reading every file that the pattern matches.</exception>
    public static void RequireRead(this HttpContext context, Glob files) =>
        Require(CallerOf(context).Token?.AuthorizeRead(files));

    /// <exception cref="ViewerException">The token does not allow listing the directory.</exception>
    public static void RequireList(this HttpContext context, string directory) =>
        Require(CallerOf(context).Token?.AuthorizeList(directory));

    public static Caller CallerOf(HttpContext context) => context.Features.GetRequiredFeature<Caller>();

    /// <exception cref="ViewerException">The request was denied.</exception>
    public static void Require(Denial? denial)
    {
        if (denial is not null)
        {
            throw ViewerException.Forbidden("token", denial.Message);
        }
    }
}
