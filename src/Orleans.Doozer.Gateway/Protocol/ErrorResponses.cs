using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Protocol;

/// <summary>Creates error responses that the original Doozer clients understand. Doozer sent detail text only with OTHER, and its
/// clients print whatever they receive, so other codes have none. Errors without a Doozer code are sent as OTHER.</summary>
internal static class ErrorResponses
{
    private const int LastOriginalCode = (int)DoozerErrorCode.Other;

    /// <summary>Creates the error for a missing permission.</summary>
    public static Response AccessDenied(string? reason = null) => Denial.Forbidden(reason).ToResponse();

    /// <summary>Translates a decision of <see cref="Authorizer"/>.</summary>
    public static Response ToResponse(this Denial denial)
    {
        if (denial.Code == DoozerErrorCode.AccessDenied)
        {
            return WithReason(Other(denial.Message), denial.Code);
        }

        return Of(denial.Code, denial.Detail).WithFull(denial.IsFull);
    }

    /// <summary>Marks an error whose cause is a lack of room. Other errors omit the field.</summary>
    public static Response WithFull(this Response error, bool isFull)
    {
        if (isFull)
        {
            error.Full = true;
        }

        return error;
    }

    /// <summary>Creates the error for a missing required field.</summary>
    public static Response MissingArgument() => Of(DoozerErrorCode.MissingArgument);

    /// <summary>Creates the error for an exceeded gateway limit.</summary>
    public static Response LimitExceeded(string detail) => Of(DoozerErrorCode.LimitExceeded, detail);

    /// <summary>Creates an OTHER error with detail text.</summary>
    public static Response Other(string detail) => new() { ErrCode = (int)DoozerErrorCode.Other, ErrDetail = detail };

    /// <summary>Creates the response for an error code. Clients of the extension verbs also receive the exact code.</summary>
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
        _ when (int)code is > 0 and <= LastOriginalCode => new() { ErrCode = (int)code },
        _ => Other(detail ?? DoozerException.From(code, null).Message),
    };

    private static string Join(string kind, DoozerErrorCode code, string? detail)
    {
        detail ??= DoozerException.From(code, null).Message;
        return detail.StartsWith(kind, StringComparison.OrdinalIgnoreCase) ? detail : $"{kind}: {detail}";
    }
}
