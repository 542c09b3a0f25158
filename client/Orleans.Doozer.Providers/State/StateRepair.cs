namespace Orleans.Doozer;

/// <summary>The remedy for a state that cannot be deserialized, for the errors of its grain and of the views.</summary>
internal static class StateRepair
{
    // The revision of the last intact write may have left the history, but the state before the damage is as recent as that.
    public static string Describe(DoozerEntry file) =>
        $"undo its last change with 'doozer rollback {file.Path} --to {file.Revision.Value - 1}', or correct or restore it as "
        + "the runbook 'Repair grain state' shows";
}
