using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer;

/// <summary>The retry loop of every call, typed or raw. It alone decides whether a write may have been applied.</summary>
internal abstract class RetriedCall<TReply>(bool isWrite)
{
    /// <summary>Gets whether an attempt may have applied the write. If not, a failure means that nothing changed.</summary>
    protected bool MayHaveHappened { get; private set; }

    /// <summary>Determines whether a node may have received the request of an attempt that failed with an exception.</summary>
    public static bool WasSent(Exception loss) => loss is not (NotSentException or NotAdmittedException
        or ConnectionLostException { IsSent: false } or WireProtocolException { IsSent: false });

    /// <summary>Makes attempts until a reply settles the call, or <see cref="PrepareAsync"/> throws.</summary>
    public async Task<TReply> RunAsync()
    {
        try
        {
            for (var attempt = 0; ; attempt++)
            {
                await PrepareAsync(attempt).ConfigureAwait(false);
                TReply reply;
                try
                {
                    reply = await SendAsync(attempt).ConfigureAwait(false);
                }
                catch (Exception loss)
                {
                    MayHaveHappened |= isWrite && WasSent(loss);
                    if (!OnLost(attempt, loss))
                    {
                        throw;
                    }

                    continue;
                }

                var error = ErrorOf(reply);
                if (OnReply(reply, Settles(error)))
                {
                    return reply;
                }

                MayHaveHappened |= isWrite && error == DoozerErrorCode.OutcomeUnknown;
            }
        }
        catch (Exception failure) when (isWrite && ExplainFailedWrite(failure) is { } explained)
        {
            throw explained;
        }
    }

    /// <summary>Waits until an attempt can be sent, including any backoff, or throws if the call must end.</summary>
    protected abstract ValueTask PrepareAsync(int attempt);

    protected abstract Task<TReply> SendAsync(int attempt);

    protected abstract DoozerErrorCode ErrorOf(TReply reply);

    /// <summary>Handles a reply, and returns whether the caller receives it.</summary>
    protected abstract bool OnReply(TReply reply, bool settles);

    /// <summary>Handles an attempt without a reply, and returns whether to continue.</summary>
    protected abstract bool OnLost(int attempt, Exception loss);

    /// <summary>Returns an exception that states the write's outcome, or null to throw the failure itself.</summary>
    protected abstract Exception? ExplainFailedWrite(Exception failure);

    /// <summary>
    /// Determines whether a reply settles the call. After an attempt with an unknown outcome, only a result from the log does: a
    /// node that is overloaded or too old for the request cannot know whether the earlier attempt was applied.
    /// </summary>
    protected bool Settles(DoozerErrorCode error) => error switch
    {
        DoozerErrorCode.Unavailable => false,
        DoozerErrorCode.OutcomeUnknown or DoozerErrorCode.ReadOnly => !isWrite,
        DoozerErrorCode.LimitExceeded or DoozerErrorCode.AccessDenied or DoozerErrorCode.UnknownVerb => !MayHaveHappened,
        _ => true,
    };
}
