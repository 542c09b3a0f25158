using Microsoft.Extensions.Logging;
using Orleans.Providers;

namespace Orleans.Doozer;

/// <summary>
/// Explains why a grain's state was rejected, or soon will be. The error is also logged, because Orleans retries the writes of
/// event logs and transactions without reporting it.
/// </summary>
internal sealed partial class RejectedStates(string storage, ILogger logger, TimeProvider time)
{
    private readonly GrainLogLimit _errors = new(TimeSpan.FromMinutes(1), time);
    private readonly GrainLogLimit _warnings = new(TimeSpan.FromMinutes(10), time);

    /// <summary>Warns if a written state is so large that its writes may soon be rejected.</summary>
    /// <param name="stateName">The state's name.</param>
    /// <param name="grain">The grain.</param>
    /// <param name="form">The form in which the state has this size, such as "as stored".</param>
    /// <param name="bytes">The size.</param>
    /// <param name="limit">The limit for that form.</param>
    public void WarnIfNearLimit(string stateName, GrainId grain, string form, int bytes, int limit)
    {
        if (StateSize.IsNearLimit(bytes, limit) && _warnings.TryAdd(grain))
        {
            LogNearLimit(logger, stateName, GrainText.Describe(grain), storage, bytes, form, limit);
        }
    }

    /// <summary>Reports a state that exceeds one of the store's limits.</summary>
    /// <param name="stateName">The state's name.</param>
    /// <param name="grain">The grain.</param>
    /// <param name="rejection">The store's error.</param>
    /// <param name="hasEvents">Whether the write carries a commit, whose errors name their own remedies.</param>
    /// <param name="needsCompression">Whether the state is large, and the settings keep it uncompressed.</param>
    public OrleansException Report(
        string stateName, GrainId grain, DoozerException rejection, bool hasEvents = false, bool needsCompression = false)
    {
        var failure = hasEvents ? "and its events were not written" : "was not written";
        var message = $"The {GrainText.Describe(stateName, grain)} {failure}: {rejection.Message}.";
        if (needsCompression && !rejection.IsThrottled)
        {
            message += $" The storage '{storage}' does not compress this state, because it is encrypted or compression is off. "
                + "It may fit if you set the storage's Compress, or Orleans:Doozer:CompressState, to true.";
        }

        return Report(grain, hasEvents ? message : $"{message} {DescribeRemedy(grain, rejection)}", rejection);
    }

    /// <summary>Creates the error, and logs it at most once a minute for each grain.</summary>
    public OrleansException Report(GrainId grain, string message, Exception? cause = null)
    {
        if (_errors.TryAdd(grain))
        {
            LogRejected(logger, message);
        }

        return new(message, cause!);
    }

    /// <summary>Logs a serializer's exception at the same rate, because the caller may receive only its text.</summary>
    public void ReportSerializerFailure(GrainId grain, Exception failure)
    {
        if (_errors.TryAdd(grain))
        {
            LogSerializerFailed(logger, failure, GrainText.Describe(grain));
        }
    }

    // A full store causes the same error code as a large state, so the advice about size is conditional.
    private string DescribeRemedy(GrainId grain, DoozerException rejection)
    {
        if (rejection.IsThrottled)
        {
            return "The write was throttled until its timeout. Write less often, or raise the access token's rate if it has one.";
        }

        // Orleans prefers a storage that is named after the stream provider, if there is one.
        if (storage == ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME || grain.Type == GrainType.Create("pubsubrendezvous"))
        {
            return "This state holds all subscriptions of one stream, and about 1,800 fit in 1 MiB. If the state itself is too "
                + "large, use implicit subscriptions, spread the subscribers over several streams, or use another provider for "
                + $"{storage}.";
        }

        return "If the state itself is too large even with compression, use a database or blob storage provider for it. "
            + "Doozer is designed for small state, and not for data that keeps growing, such as an event log.";
    }

    [LoggerMessage(1, LogLevel.Error, "{Rejection}")]
    private static partial void LogRejected(ILogger logger, string rejection);

    [LoggerMessage(2, LogLevel.Error, "The serializer or a view's function failed on the state of grain {Grain}")]
    private static partial void LogSerializerFailed(ILogger logger, Exception failure, string grain);

    [LoggerMessage(4, LogLevel.Warning,
        "The state '{State}' of grain {Grain} in the storage '{Storage}' has {Bytes} bytes {Form}, and its writes fail above "
        + "{Limit} bytes. Keep it from growing, split it over several grains, or move it to a database or blob storage provider.")]
    private static partial void LogNearLimit(
        ILogger logger, string state, string grain, string storage, int bytes, string form, int limit);
}
