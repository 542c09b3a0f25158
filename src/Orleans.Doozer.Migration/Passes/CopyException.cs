namespace Orleans.Doozer;

/// <summary>Stops a pass with a problem that makes its remaining steps unsafe or pointless.</summary>
internal sealed class CopyException(CopyProblemKind kind, string message) : Exception(message)
{
    public CopyProblemKind Kind => kind;

    /// <summary>Determines whether an exception comes from a provider or from the caller's function.</summary>
    public static bool IsProviderFailure(Exception exception, CancellationToken cancellationToken) =>
        exception is not (CopyException or OutOfMemoryException) && !cancellationToken.IsCancellationRequested;

    public static string Describe(string action, Exception cause) =>
        $"Cannot {action}: {cause.Message.TrimEnd('.')} ({cause.GetType().Name}). Remove the cause, and repeat the pass.";

    /// <summary>Runs a step without which the pass cannot continue.</summary>
    /// <param name="action">Completes "Cannot ...".</param>
    /// <param name="step">The step.</param>
    /// <param name="cancellationToken">The token of the pass.</param>
    public static async Task<T> RequireAsync<T>(string action, Func<Task<T>> step, CancellationToken cancellationToken)
    {
        try
        {
            return await step().WaitAsync(cancellationToken).ConfigureAwait(false);
        }
        catch (Exception exception) when (IsProviderFailure(exception, cancellationToken))
        {
            throw new CopyException(CopyProblemKind.ProviderFailed, Describe(action, exception));
        }
    }
}
