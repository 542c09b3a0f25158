using System.Diagnostics.CodeAnalysis;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>The pattern of a request.</summary>
internal static class GlobArgument
{
    private const int Shown = 64;

    /// <summary>Reads the pattern of a request whose <c>path</c> is one, and judges whether the client may read all that matches.</summary>
    /// <param name="request">The request.</param>
    /// <param name="isComplete">Whether it has the other fields that it needs.</param>
    /// <param name="glob">The pattern.</param>
    /// <param name="refusal">What to answer otherwise.</param>
    /// <param name="isPast">Whether it asks for something outside of the list.</param>
    public static bool TryRead(
        ClientRequest request, bool isComplete, [NotNullWhen(true)] out Glob? glob, [NotNullWhen(false)] out Response? refusal, bool isPast = false)
    {
        (glob, refusal) = (null, request.Path is null || !isComplete ? Refusals.MissingArgument() : null);
        if (refusal is not null || !TryParse(request.Path!, out glob, out refusal))
        {
            return false;
        }

        refusal = isPast
            ? Refusals.Of(DoozerErrorCode.Range)
            : request.Session.Principal.AuthorizeRead(glob)?.ToResponse();
        return refusal is null;
    }

    /// <summary>Compiles a pattern; the refusal has Doozer's words. A pattern above our limit is not sent back as a whole.</summary>
    public static bool TryParse(string pattern, [NotNullWhen(true)] out Glob? glob, [NotNullWhen(false)] out Response? refusal)
    {
        refusal = null;
        if (Glob.TryParse(pattern, out glob))
        {
            return true;
        }

        var shown = pattern.Length <= DoozerPath.DefaultMaxLength
            ? pattern
            : $"{pattern.AsSpan(0, Shown)}... ({pattern.Length} characters; at most {DoozerPath.DefaultMaxLength} are allowed)";
        refusal = Refusals.Other($"invalid glob pattern: {shown}");
        refusal.Reason = (int)DoozerErrorCode.BadPath;
        return false;
    }
}
