using System.Reflection;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Simulates an outage that lasts for a number of calls.</summary>
public class Outage : DispatchProxy
{
    private readonly Lock _lock = new();
    private IDoozer _doozer = null!;
    private string? _path;
    private int _calls;

    /// <summary>Fails the next calls. With a path, only the calls for that file count.</summary>
    public void Begin(IDoozer doozer, int calls, string? path = null)
    {
        lock (_lock)
        {
            _doozer = doozer;
            _path = path;
            _calls = calls;
        }
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        lock (_lock)
        {
            var counts = _path is null || (args is [string path, ..] && path == _path);
            if (counts && _calls > 0)
            {
                _calls--;
                throw new DoozerUnavailableException("the test has an outage");
            }
        }

        return targetMethod!.Invoke(_doozer, args);
    }
}
