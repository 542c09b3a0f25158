using System.Globalization;
using Doozer.Cli.CommandLine;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Implements <c>doozer status --wait</c>: polls the cluster until a voter of every store may stop.</summary>
internal static class FaultToleranceWait
{
    private static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(10);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    /// <summary>Waits, and reports each new reason for waiting on standard error.</summary>
    /// <returns>The survey that allows a stop, which the caller disposes, and its result.</returns>
    /// <exception cref="CommandException">The timeout expired.</exception>
    internal static async Task<(ClusterSurvey Survey, StoreStates Stores)> RunAsync(
        VerbContext context, OmittedStores omitted, bool needsAllVoters, CancellationToken cancellationToken)
    {
        TimeSpan timeout = context.Options.Timeout > TimeSpan.Zero ? context.Options.Timeout : DefaultTimeout;
        long start = context.Console.Time.GetTimestamp();
        string? reported = null;
        while (true)
        {
            string? obstacle;
            try
            {
                (ClusterSurvey survey, StoreStates stores) = await SurveyAsync(context, omitted, cancellationToken);
                obstacle = stores.RestartObstacle ?? (needsAllVoters ? stores.MissingVoters : null);
                if (obstacle is null)
                {
                    return (survey, stores);
                }

                survey.Dispose();
            }
            catch (CommandException exception) when (exception is not UsageException)
            {
                // While nodes restart, they may be unreachable, have the old credentials, or still belong to a replaced cluster.
                obstacle = exception.Message;
            }

            if (context.Console.Time.GetElapsedTime(start) >= timeout)
            {
                throw new CommandException(string.Create(
                    CultureInfo.InvariantCulture,
                    $"after {timeout.TotalSeconds:0.###} s, no voter may stop: {obstacle}; 'doozer status' shows each node"));
            }

            if (obstacle != reported)
            {
                context.Console.WriteError($"doozer: waiting: {obstacle}");
                reported = obstacle;
            }

            await context.Console.DelayAsync(Interval, cancellationToken);
        }
    }

    private static async Task<(ClusterSurvey Survey, StoreStates Stores)> SurveyAsync(
        VerbContext context, OmittedStores omitted, CancellationToken cancellationToken)
    {
        DoozerUri uri = await context.FindClusterAsync(cancellationToken);
        var survey = new ClusterSurvey(uri, ClusterSurvey.AnswerTimeout, context.Console.Time);
        try
        {
            ClusterState state = await survey.SurveyAsync(cancellationToken);
            omitted.Check(state);
            StoreStates stores = await StoreStates.SurveyAsync(
                survey, state, omitted.Names, uri, ClusterSurvey.AnswerTimeout, context.Console.Time,
                cancellationToken);
            if (stores.All.Any(store => store.IsForbidden))
            {
                throw new UsageException(
                    "status: --wait must see every store, and an access token sees only the default one; "
                    + "use the cluster's secret",
                    "status");
            }

            return (survey, stores);
        }
        catch
        {
            survey.Dispose();
            throw;
        }
    }
}
