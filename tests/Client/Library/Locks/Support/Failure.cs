namespace Orleans.Doozer.Client.Tests.Locks;

/// <summary>The failures of a request that the lock code distinguishes.</summary>
public enum Failure
{
    Unavailable,
    OutcomeUnknown,
    TooLate,
    Canceled,
    Disposed,
    AccessDenied,
    LeaseEnded,
    LimitExceeded,
    IsDirectory,
    NotDirectory,
}

internal static class FailureExtensions
{
    public static Exception ToException(this Failure failure) => failure switch
    {
        Failure.Unavailable => new DoozerUnavailableException("injected"),
        Failure.OutcomeUnknown => new DoozerOutcomeUnknownException("injected"),
        Failure.TooLate => new DoozerTooLateException("injected"),
        Failure.Canceled => new OperationCanceledException(),
        Failure.Disposed => new ObjectDisposedException(nameof(IDoozer)),
        _ => new DoozerException(Enum.Parse<DoozerErrorCode>($"{failure}"), "injected"),
    };
}
