namespace Orleans.Doozer.Runtime.Node;

/// <summary>
/// Handles a fatal error, such as a failed disk or a violated safety property. It records the reason and asks the application to
/// stop. Until the application does, the node neither votes nor serves requests.
/// </summary>
/// <param name="stop">Asks the application to stop.</param>
public sealed class NodeFault(Action stop)
{
    private Exception? _reason;

    /// <summary>Occurs before the application is asked to stop, so that the stores stop serving immediately.</summary>
    internal event Action<Exception>? Reported;

    /// <summary>Gets the error that stopped the node, or null while it runs.</summary>
    public Exception? Reason => Volatile.Read(ref _reason);

    /// <summary>Records a fatal error and stops the application. Only the first call has an effect.</summary>
    public void Report(Exception reason)
    {
        if (Interlocked.CompareExchange(ref _reason, reason, null) is null)
        {
            Reported?.Invoke(reason);
            stop();
        }
    }
}
