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

    /// <summary>
    /// Authorizes a search. A person's session finds the files that its token may read. A program is refused instead, because it
    /// could take a partial result for a complete one.
    /// </summary>
    /// <returns>The token whose files alone may be shown, or null if all matches may.</returns>
    /// <exception cref="ViewerException">A bearer token does not allow reading every file that the pattern matches.</exception>
    public static Principal? RequireSearch(this HttpContext context, Glob files)
    {
        var caller = CallerOf(context);
        if (caller.Token?.AuthorizeRead(files) is not { } denial)
        {
            return null;
        }

        Require(caller.Session is null ? denial : null);
        return caller.Token;
    }

    /// <summary>Determines whether a search that is limited to a token's files, or not at all, shows a path.</summary>
    public static bool Shows(this Principal? token, string path) => token?.Covers(path) ?? true;

    /// <exception cref="ViewerException">The token does not allow reading anything in the directory.</exception>
    public static void RequireList(this HttpContext context, string directory)
    {
        if (CallerOf(context).Token is { } token && !token.MayReadBelow(directory))
        {
            Require(token.AuthorizeList(directory));
        }
    }

    /// <summary>Determines whether the caller may write all of the files, so that a page offers only what can succeed.</summary>
    public static bool MayWrite(this HttpContext context, IEnumerable<string> paths)
    {
        var caller = CallerOf(context);
        return caller.Level == AccessLevel.Write && paths.All(caller.MayWrite);
    }

    /// <summary>Determines whether a caller may write a file.</summary>
    public static bool MayWrite(this Caller caller, string path) =>
        caller.Level == AccessLevel.Write && caller.Token?.AuthorizeWrite(path) is null;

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
