using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Parses and authorizes the glob pattern of a request.</summary>
internal static class GlobArgument
{
    private const int TruncatedLength = 64;

    /// <summary>Parses the request's <c>path</c> as a pattern and checks that the client may read every match.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isComplete">Whether the request has its other required fields.</param>
    /// <param name="glob">The compiled pattern.</param>
    /// <param name="refusal">The error response on failure.</param>
    /// <param name="isOutOfRange">Whether the requested offset is out of range.</param>
    public static bool TryRead(
        ClientRequest request,
        bool isComplete,
        [NotNullWhen(true)] out Glob? glob,
        [NotNullWhen(false)] out Response? refusal,
        bool isOutOfRange = false)
    {
        (glob, refusal) = (null, request.Path is null || !isComplete ? ErrorResponses.MissingArgument() : null);
        if (refusal is not null || !TryParse(request.Path!, out glob, out refusal))
        {
            return false;
        }

        refusal = isOutOfRange
            ? ErrorResponses.Of(DoozerErrorCode.Range)
            : request.Session.Principal.AuthorizeRead(glob)?.ToResponse();
        return refusal is null;
    }

    /// <summary>Compiles a pattern. The error uses the original Doozer's text and truncates an overlong pattern.</summary>
    public static bool TryParse(string pattern, [NotNullWhen(true)] out Glob? glob, [NotNullWhen(false)] out Response? refusal)
    {
        refusal = null;
        if (Glob.TryParse(pattern, out glob))
        {
            return true;
        }

        var shown = pattern.Length <= DoozerPath.DefaultMaxLength
            ? pattern
            : $"{pattern.AsSpan(0, TruncatedLength)}... ({pattern.Length} characters; "
                + $"at most {DoozerPath.DefaultMaxLength} are allowed)";
        refusal = ErrorResponses.Other($"invalid glob pattern: {shown}");
        refusal.Reason = (int)DoozerErrorCode.BadPath;
        return false;
    }
}
