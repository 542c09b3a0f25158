namespace Orleans.Doozer;

/// <summary>A view or a unique key, as the writes of its states see it.</summary>
/// <param name="View">The view.</param>
/// <param name="Project">Returns a state's row and key.</param>
/// <param name="Key">The unique key, if the view belongs to one.</param>
internal sealed record StateCheck(ViewFollower View, Func<GrainId, object?, (object? Row, string? Key)> Project, UniqueKey? Key);

/// <summary>The views and unique keys of one storage. The silo adds them before it activates any grain.</summary>
internal sealed class StateChecks
{
    private readonly Dictionary<(GrainType Type, string StateName), List<StateCheck>> _checks = [];

    public void Add(StateCheck check)
    {
        var state = (check.View.Source.Type, check.View.Source.StateName);
        _checks.TryAdd(state, []);
        _checks[state].Add(check);
    }

    /// <summary>Returns the checks of a state, or null if it has none.</summary>
    public List<StateCheck>? Find(GrainId grain, string stateName) =>
        _checks.Count == 0 ? null : _checks.GetValueOrDefault((grain.Type, stateName));

    /// <summary>Runs the application's functions as the views will, and returns the values of the unique keys.</summary>
    /// <param name="checks">The checks of the state.</param>
    /// <param name="state">The state's names.</param>
    /// <param name="copy">The state, as deserialized from the bytes that are about to be written.</param>
    /// <param name="report">Creates the error from a function's exception, the failure and the remedy.</param>
    /// <exception cref="OrleansException">A view could not read the state.</exception>
    public static List<(UniqueKey Key, string? Value)> Evaluate(
        List<StateCheck> checks, StoredState state, object? copy, Func<Exception, string, string, OrleansException> report)
    {
        var grain = state.Grain!.Value;
        var values = new List<(UniqueKey, string?)>();
        foreach (var (view, project, key) in checks)
        {
            if (view.Source.FindRival(grain) is { } rival)
            {
                throw new OrleansException(
                    $"The {state} was not written, because {view.Subject} cannot distinguish that ID from those of the grain type "
                    + $"'{rival}'. Use another key, or rename one of the two states.");
            }

            try
            {
                var value = project(grain, copy).Key;
                if (key is not null)
                {
                    values.Add((key, value));
                }
            }
            catch (Exception exception) when (exception is not OutOfMemoryException)
            {
                throw report(
                    exception,
                    $"The {state} was not written, because the function of {view.Subject} threw",
                    "Correct the state, or make the function accept it.");
            }
        }

        return values;
    }

    /// <summary>Records the values of a state that a holder has read, so that a write which keeps them needs no check.</summary>
    public static void RememberRead(List<StateCheck> checks, GrainId grain, object holder, Revision revision, object? state)
    {
        foreach (var (_, project, key) in checks)
        {
            try
            {
                key?.Remember(holder, revision, project(grain, state).Key);
            }
            catch (Exception exception) when (exception is not OutOfMemoryException)
            {
                // The view reports this state. Its grain must still activate, so that it can correct the state.
                key!.Forget(holder);
            }
        }
    }
}
