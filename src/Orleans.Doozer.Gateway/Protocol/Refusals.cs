using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Protocol;

/// <summary>Errors as Doozer's clients know them. Doozer sent a sentence with OTHER only, and its clients print what they get, so the
/// other codes go without; what has no code of Doozer's goes as OTHER.</summary>
internal static class Refusals
{
    private const int LastCodeOfDoozer = (int)DoozerErrorCode.Other;

    /// <summary>The caller lacks a permission.</summary>
    public static Response AccessDenied(string? reason = null) => Denial.Forbidden(reason).ToResponse();

    /// <summary>Translates a decision of <see cref="Authorizer"/>.</summary>
    public static Response ToResponse(this Denial denial) => denial.Code == DoozerErrorCode.AccessDenied
        ? WithReason(Other(denial.Message), denial.Code)
        : Of(denial.Code, denial.Detail);

    /// <summary>A required field is absent.</summary>
    public static Response MissingArgument() => Of(DoozerErrorCode.MissingArgument);

    /// <summary>A limit of the gateway was exceeded.</summary>
    public static Response LimitExceeded(string detail) => Of(DoozerErrorCode.LimitExceeded, detail);

    /// <summary>OTHER with a sentence.</summary>
    public static Response Other(string detail) => new() { ErrCode = (int)DoozerErrorCode.Other, ErrDetail = detail };

    /// <summary>The answer for a code of ours, which clients of our own verbs are told as well.</summary>
    public static Response Of(DoozerErrorCode code, string? detail = null) => WithReason(ToDoozer(code, detail), code);

    private static Response WithReason(Response refusal, DoozerErrorCode code)
    {
        refusal.Reason = (int)code;
        return refusal;
    }

    private static Response ToDoozer(DoozerErrorCode code, string? detail) => code switch
    {
        DoozerErrorCode.Other => Other(detail ?? "the request was refused"),
        DoozerErrorCode.AccessDenied => AccessDenied(),
        DoozerErrorCode.OutcomeUnknown => Other(Join("outcome unknown", code, detail)),
        DoozerErrorCode.Unavailable => Other(Join("unavailable", code, detail)),
        DoozerErrorCode.LimitExceeded => Other(Join("limit exceeded", code, detail)),
        _ when (int)code is > 0 and <= LastCodeOfDoozer => new() { ErrCode = (int)code },
        _ => Other(detail ?? DoozerException.From(code, null).Message),
    };

    private static string Join(string kind, DoozerErrorCode code, string? detail)
    {
        detail ??= DoozerException.From(code, null).Message;
        return detail.StartsWith(kind, StringComparison.OrdinalIgnoreCase) ? detail : $"{kind}: {detail}";
    }
}
