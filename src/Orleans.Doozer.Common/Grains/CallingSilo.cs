using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Grains;

/// <summary>
/// This silo's incarnation as a caller of the store. A node rejects a caller that was declared dead. The caller then rereads the
/// membership, because Orleans stops a silo only when it reads its own death.
/// </summary>
internal sealed partial class CallingSilo(SiloAddress self, Func<Task> rereadMembership, TimeProvider time, ILogger logger)
{
    /// <summary>The request-context key of the caller's address. Calls between nodes have it in their envelope.</summary>
    public const string ContextKey = "Orleans.Doozer.Silo";

    /// <summary>The request-context key under which a routing silo sends its address while it is stopping.</summary>
    public const string StoppingKey = "Orleans.Doozer.Stopping";

    private static readonly TimeSpan RereadInterval = TimeSpan.FromSeconds(1);
    private bool _isRereading;
    private bool _hasLogged;

    /// <summary>Gets the address, with its generation, that this silo states in its calls.</summary>
    public string Address { get; } = self.ToParsableString();

    /// <summary>Rereads the membership if a call failed because this silo is dead. One read runs at a time.</summary>
    public void OnCallFailed(Exception failure)
    {
        if (failure is not DoozerUnavailableException rejection || rejection.DeadSilo != Address)
        {
            return;
        }

        if (!Interlocked.Exchange(ref _hasLogged, true))
        {
            LogRejected(logger, Address);
        }

        if (!Interlocked.Exchange(ref _isRereading, true))
        {
            _ = EmptyContext.StartAsync(RereadAsync);
        }
    }

    private async Task RereadAsync()
    {
        var interval = Task.Delay(RereadInterval, time);
        try
        {
            await rereadMembership();
        }
        catch (Exception exception)
        {
            LogRereadFailed(logger, exception.Message);
        }

        await interval;
        Volatile.Write(ref _isRereading, false);
    }

    [LoggerMessage(LogLevel.Warning,
        "The store rejects this silo ({Address}), because it was declared dead. It stops once it can read the membership table.")]
    private static partial void LogRejected(ILogger logger, string address);

    [LoggerMessage(LogLevel.Information, "The membership table could not be read, and the next rejection retries it: {Reason}")]
    private static partial void LogRereadFailed(ILogger logger, string reason);
}
