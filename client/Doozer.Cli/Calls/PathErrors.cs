using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>Explains what is wrong with a path or a glob. The original verbs report only that it was rejected.</summary>
internal static class PathErrors
{
    /// <summary>Creates the exception for a node's error, with the cause if the node has rejected a path or a glob.</summary>
    internal static ServerErrorException From(Request request, Response response)
    {
        ServerErrorException error = ServerError.From(request, response);
        string hint = "";
        if (response.ErrDetail.StartsWith(Glob.RejectionPrefix, StringComparison.Ordinal))
        {
            string cause = Glob.Explain(response.ErrDetail)[response.ErrDetail.Length..];
            hint = cause + GetLeadingSlashHint(response.ErrDetail[Glob.RejectionPrefix.Length..]);
        }
        else if (response.ErrCode == ServerError.BadPath && request.HasPath)
        {
            hint = DescribeRejection(request.Path, response.ErrDetail);
        }

        return hint.Length == 0 ? error : new(error.Code, error.Message + hint) { Reason = error.Reason };
    }

    /// <summary>Returns the end of a message about a path that cannot exist; otherwise, an empty string.</summary>
    internal static string GetHint(string path)
    {
        if (DoozerPath.FindBadCharacter(path, character => character == '/' || DoozerPath.IsNameCharacter(character)) is { } bad)
        {
            return $"; it contains {bad}, but {DoozerPath.NameRule}";
        }

        if (path.StartsWith('/') && !DoozerPath.IsValid(path, int.MaxValue))
        {
            return "; it has an empty name, so remove any '//' and a trailing '/'";
        }

        return GetLeadingSlashHint(path);
    }

    private static string DescribeRejection(string path, string detail)
    {
        if (GetHint(path) is { Length: > 0 } hint)
        {
            return hint;
        }

        if (path.Length > DoozerPath.DefaultMaxLength)
        {
            return $"; it has {path.Length} characters, and by default at most {DoozerPath.DefaultMaxLength} are allowed";
        }

        string? bad = DoozerPath.FindBadCharacter(path, each => char.IsAsciiLetterOrDigit(each) || each is '.' or '-' or '/');
        return bad is not null && detail.Length == 0 ? $"; it contains {bad}, which the original Doozer does not allow" : "";
    }

    private static string GetLeadingSlashHint(string path) =>
        path.StartsWith('/') ? "" : $"; a path begins with a slash: /{path}";
}
