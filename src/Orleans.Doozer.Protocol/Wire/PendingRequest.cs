namespace Orleans.Doozer.Protocol.Wire;

/// <summary>A request that waits for its last response.</summary>
/// <param name="size">The size of the request's value.</param>
/// <param name="onPushed">Handles the responses before the last one, or null if the request has granted no credit.</param>
internal sealed class PendingRequest(int size, Action<Response>? onPushed)
    : TaskCompletionSource<Response>(TaskCreationOptions.RunContinuationsAsynchronously)
{
    internal int Size => size;

    /// <summary>Handles a response. After a failure, further ones are dropped, because they would follow a gap.</summary>
    internal void Receive(Response response)
    {
        if (!response.Continues || response.HasErrCode || onPushed is null)
        {
            TrySetResult(response);
            return;
        }

        if (Task.IsCompleted)
        {
            return;
        }

        try
        {
            onPushed(response);
        }
        catch (Exception exception)
        {
            Fail(exception);
        }
    }

    internal void Fail(Exception reason)
    {
        TrySetException(reason);

        // The caller may have stopped waiting, which must not be reported as an unobserved exception.
        _ = Task.Exception;
    }
}
