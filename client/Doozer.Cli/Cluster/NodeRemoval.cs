using Doozer.Cli.Calls;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>Removes a node from all stores and the membership register, or from the one store that the URI selects.</summary>
internal sealed class NodeRemoval(ClusterSurvey survey, CliConsole console, TimeSpan answerTimeout, TimeSpan timeout)
{
    private const int MaxAttempts = 10;
    private static readonly TimeSpan RefillTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Returns the state of the selected store once the node may be switched off.</summary>
    internal async Task<ClusterState> RemoveAsync(ClusterState state, string id, bool force, CancellationToken cancellationToken)
    {
        // A refusal by any store precedes the first change.
        if (Plan(state, id, force).Warning is { } warning)
        {
            console.WriteError($"Warning: {warning}");
        }

        await ForOtherStoresAsync(state, id, (_, other) => Task.FromResult(Plan(other, id, force)), cancellationToken);
        ClusterState after = await RemoveFromAsync(survey, state, id, force, cancellationToken);
        await ForOtherStoresAsync(
            state, id, (store, other) => RemoveFromAsync(store, other, id, force, cancellationToken), cancellationToken);
        if (survey.Reachable.Store is null && after.MovesRegister)
        {
            string acceptor = state.Find(id)?.Entry?.EmbeddedAs ?? id;
            after = await new MemberWait(survey, console, timeout).UntilAsync(
                now => now.LeaderAnswers && !now.RegisterAcceptors.Contains(acceptor), cancellationToken);
        }

        // A follower takes the slot within seconds. Until then, the summary would advise against stopping a node.
        long started = console.Time.GetTimestamp();
        bool hasSuccessor = state.VotersWanted > 2 && state.SuccessorsOf(id).Any();
        if (hasSuccessor && timeout > RefillTimeout)
        {
            after = await new MemberWait(survey, console, timeout).UntilAsync(
                now => now.Reserve.AllowsRestart || console.Time.GetElapsedTime(started) > RefillTimeout, cancellationToken);
        }

        return after;
    }

    /// <summary>Lets a removed node vote in the other stores again.</summary>
    internal Task UndoAsync(ClusterState state, string id, CancellationToken cancellationToken)
    {
        bool isRemoved = state.Find(id)?.Entry?.IsStandby == true;
        return isRemoved ? ForOtherStoresAsync(state, id, AllowAsync, cancellationToken) : Task.CompletedTask;

        async Task AllowAsync(ClusterSurvey store, ClusterState other)
        {
            using var session = new Session(store.Reachable, console);
            await new MemberWriter(session).ClearStandbyAsync(other.Find(id)!, cancellationToken);
        }
    }

    // A follower is marked too, because it could otherwise get the next free slot.
    private static MemberChange Plan(ClusterState state, string id, bool force) =>
        state.Find(id) is { Entry: not null } node && state.Slots.All(slot => slot.Holder != id)
            ? new(node, state.Slots, [], state.Voters, Warning: null)
            : MemberChange.Remove(state, id, force);

    private async Task<ClusterState> RemoveFromAsync(
        ClusterSurvey store, ClusterState state, string id, bool force, CancellationToken cancellationToken)
    {
        using var session = new Session(store.Reachable, console);
        var wait = new MemberWait(store, console, timeout);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                long revision = await new MemberWriter(session).RemoveAsync(Plan(state, id, force), cancellationToken);
                state = await wait.UntilAsync(id, votes: false, revision, cancellationToken);
                break;
            }
            catch (ExitException) when (attempt < MaxAttempts && state.OtherStores.Any())
            {
                // With several stores, the leader rebalances the other slots as soon as the node is a standby.
                state = await wait.UntilAsync(now => now.IsHealthy, cancellationToken);
            }
        }

        // The new voters decide a write only once a majority of them has the whole log.
        await session.WriteAsync(new Request { Verb = DoozerVerb.Nop }, cancellationToken);
        return state;
    }

    private async Task ForOtherStoresAsync(
        ClusterState state, string id, Func<ClusterSurvey, ClusterState, Task> action, CancellationToken cancellationToken)
    {
        foreach (string name in survey.Reachable.Store is null ? state.OtherStores : [])
        {
            try
            {
                using var store = new ClusterSurvey(survey.Reachable with { Store = name }, answerTimeout, console.Time);
                ClusterState other = await store.SurveyAsync(cancellationToken);
                if (other.Find(id) is { Entry: not null } or { Votes: true })
                {
                    await action(store, other);
                }
            }
            catch (CommandException exception) when (exception is not ExitException)
            {
                throw new CommandException($"store {ServerError.Printable(name)}: {exception.Message}");
            }
        }
    }
}
