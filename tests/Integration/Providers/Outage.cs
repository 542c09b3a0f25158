using System.Reflection;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Simulates an outage that lasts for a number of calls.</summary>
public class Outage : DispatchProxy
{
    private IDoozer _doozer = null!;
    private string? _directory;
    private int _calls;

    /// <summary>Fails the next calls. With a directory, only calls for a path below it count.</summary>
    public void Begin(IDoozer doozer, int calls, string? directory = null) =>
        (_doozer, _directory, _calls) = (doozer, directory, calls);

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var counts = _directory is null || (args is [string path, ..] && path.StartsWith(_directory, StringComparison.Ordinal));
        return counts && Interlocked.Decrement(ref _calls) >= 0
            ? throw new DoozerUnavailableException("the test has an outage")
            : targetMethod!.Invoke(_doozer, args);
    }
}
