namespace Orleans.Doozer.Migration.Tests;

/// <summary>Runs an action when a pass begins a step. The pass waits for it.</summary>
internal sealed class ProgressHook(string step, Action action) : StringWriter
{
    public override void WriteLine(string? value)
    {
        if (value?.StartsWith($"{step}: 0 of", StringComparison.Ordinal) == true)
        {
            action();
        }
    }
}
