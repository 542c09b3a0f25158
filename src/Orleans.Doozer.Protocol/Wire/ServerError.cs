namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The server answered with an error code.</summary>
internal sealed class ServerErrorException(int code, string message) : CommandException(message)
{
    internal int Code { get; } = code;

    /// <summary>Gets the precise error code, which may be one that the original protocol lacks.</summary>
    internal int Reason { get; init; } = code;

    /// <summary>Gets after how many milliseconds a rejected transaction may succeed, or 0 if waiting does not help.</summary>
    internal int RetryAfterMs { get; init; }

    /// <summary>Gets the response, for a caller that can describe it better, or null if the message is final.</summary>
    internal Response? Response { get; init; }
}

/// <summary>The error codes of the protocol and their messages.</summary>
internal static class ServerError
{
    internal const int TagInUse = 1;
    internal const int UnknownVerb = 2;
    internal const int ReadOnly = 3;
    internal const int TooLate = 4;
    internal const int RevisionMismatch = 5;
    internal const int BadPath = 6;
    internal const int MissingArgument = 7;
    internal const int Range = 8;
    internal const int NotDirectory = 20;
    internal const int IsDirectory = 21;
    internal const int NoEntry = 22;
    internal const int Other = 127;

    private const int DetailCharactersMax = 500;
    private const string Denied = "permission denied";

    /// <summary>Recognizes a denial by its text, which is part of the protocol: the original verbs have no code for it.</summary>
    internal static bool IsAccessDenied(Response response) =>
        response.ErrDetail.StartsWith(Denied, StringComparison.OrdinalIgnoreCase);

    internal static ServerErrorException From(Request request, Response response)
    {
        string detail = Printable(response.ErrDetail);
        bool isExplained = request.Verb > DoozerVerb.Status && detail.Length > 0;

        // The node does not report which path of a transaction failed, but a request with a single path identifies it.
        bool isDenied = IsAccessDenied(response);
        string name = isDenied ? "" : $"{Name(response.ErrCode)}: ";
        string text = $"{name}{(isExplained && !request.HasPath ? detail : Describe(request, response.ErrCode, detail))}";
        bool isRepeated = response.ErrCode is Other or TooLate || detail.Length == 0 || isExplained;
        return new ServerErrorException(response.ErrCode, isRepeated ? text : $"{text} ({detail})")
        {
            IsFinal = isDenied,
            Response = response,
            RetryAfterMs = response.RetryAfterMs,
            Reason = response.HasReason ? response.Reason : response.ErrCode,
        };
    }

    internal static string Name(int code) => code switch
    {
        TagInUse => "TAG_IN_USE",
        UnknownVerb => "UNKNOWN_VERB",
        ReadOnly => "READONLY",
        TooLate => "TOO_LATE",
        RevisionMismatch => "REV_MISMATCH",
        BadPath => "BAD_PATH",
        MissingArgument => "MISSING_ARG",
        Range => "RANGE",
        NotDirectory => "NOTDIR",
        IsDirectory => "ISDIR",
        NoEntry => "NOENT",
        Other => "OTHER",
        _ => $"ERROR {code}",
    };

    private static string Describe(Request request, int code, string detail) => code switch
    {
        TagInUse => "two requests carried the same tag; this is a bug in doozer, please report it",
        UnknownVerb => "the node does not support this command; its version may be older than this client",
        ReadOnly => "no reachable node accepts writes; add other nodes to the URI with ca=",
        TooLate when detail.Length > 0 => detail,
        TooLate => $"revision {request.Rev} is no longer in the history; use a later one ('doozer rev' prints the current one)",
        RevisionMismatch => $"the file has another revision; 'doozer stat {request.Path}' prints it",
        BadPath => $"the node rejects the path \"{request.Path}\"",
        MissingArgument => "the node expects a field that this client did not send; its version may be newer than this client",
        Range => "the position is past the end of the directory",
        NotDirectory => $"a part of {request.Path} is a file, not a directory",
        IsDirectory => $"{request.Path} is a directory; 'doozer find {request.Path}' lists its files",
        NoEntry => $"{request.Path} does not exist",
        Other when detail.EndsWith(Denied, StringComparison.OrdinalIgnoreCase) =>
            $"{detail}: the URI lacks the nodes' DOOZER_RWSECRET or DOOZER_ROSECRET (sk=), "
            + "or your access token lacks the permission",
        Other => detail.Length == 0 ? "the node gives no reason" : detail,
        _ => "this client does not know the error code",
    };

    // The text comes from the network, so it must not contain line breaks or terminal escape sequences.
    internal static string Printable(string text)
    {
        string start = text.Length <= DetailCharactersMax ? text : text[..DetailCharactersMax];
        return string.Concat(start.Select(character => char.IsControl(character) ? ' ' : character)).Trim();
    }
}
