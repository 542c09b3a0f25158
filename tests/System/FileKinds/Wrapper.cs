using System.Reflection;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>Forwards every call to a client, as an application's decorator does.</summary>
public class Wrapper : DispatchProxy
{
    private IDoozer? _inner;

    public static IDoozer Of(IDoozer inner)
    {
        var wrapper = Create<IDoozer, Wrapper>();
        ((Wrapper)(object)wrapper)._inner = inner;
        return wrapper;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => targetMethod?.Invoke(_inner, args);
}
