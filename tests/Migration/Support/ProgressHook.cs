namespace Orleans.Doozer.Migration.Tests;

/// <summary>Runs an action when a pass begins a step. The pass waits for it.</summary>
internal sealed class ProgressHook(string step, Action action) : StringWriter
{
    private bool _hasRun;

    public override void WriteLine(string? value)
    {
        if (!_hasRun && value?.StartsWith(step, StringComparison.Ordinal) == true)
        {
            _hasRun = true;
            action();
        }
    }
}
