using System.Collections.Concurrent;
using System.Reflection;
using System.Runtime.CompilerServices;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A client that fails the first call of each method for each file of a stream provider.</summary>
public class FaultyClient : DispatchProxy
{
    private static readonly MethodInfo FailMethod =
        typeof(FaultyClient).GetMethod(nameof(FailAsync), BindingFlags.NonPublic | BindingFlags.Instance)!;

    private readonly ConcurrentDictionary<string, bool> _failed = [];
    private IDoozer _real = null!;
    private bool _losesReplies;

    /// <summary>Gets the calls that have failed, each as its method and its subject.</summary>
    public ICollection<string> Failed => _failed.Keys;

    /// <param name="real">The client that performs the calls.</param>
    /// <param name="losesReplies">Whether a call takes effect before it fails.</param>
    internal static IDoozer Create(IDoozer real, bool losesReplies)
    {
        var client = Create<IDoozer, FaultyClient>();
        ((FaultyClient)client)._real = real;
        ((FaultyClient)client)._losesReplies = losesReplies;
        return client;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var subject = args switch
        {
            [string path, ..] => path,
            [DoozerTransaction { Then: [var first, ..] writes }, ..] => $"{first.Kind} {first.Path} of {writes.Length}",
            _ => "",
        };
        var call = $"{targetMethod!.Name} {subject}";
        if (!subject.Contains(StreamApplication.Root, StringComparison.Ordinal) || !_failed.TryAdd(call, true))
        {
            return Perform();
        }

        if (targetMethod.Name == nameof(IDoozer.WatchAsync))
        {
            return BreakAsync((IAsyncEnumerable<DoozerEvent>)Perform()!);
        }

        var isWrite = args![0] is DoozerTransaction;
        var fail = FailMethod.MakeGenericMethod(targetMethod.ReturnType.GenericTypeArguments);
        return fail.Invoke(this, [(Func<object?>)Perform, isWrite]);

        object? Perform() => targetMethod.Invoke(_real, BindingFlags.DoNotWrapExceptions, null, args, null);
    }

    // The watch breaks instead of reporting its first change.
    private static async IAsyncEnumerable<DoozerEvent> BreakAsync(
        IAsyncEnumerable<DoozerEvent> changes, [EnumeratorCancellation] CancellationToken cancellationToken = default)
    {
        if (await changes.AnyAsync(cancellationToken))
        {
            throw new DoozerUnavailableException("the watch has broken");
        }

        yield break;
    }

    private async Task<T> FailAsync<T>(Func<object?> perform, bool isWrite)
    {
        if (!_losesReplies)
        {
            throw new DoozerUnavailableException("the request was lost");
        }

        await (Task<T>)perform()!;
        const string Lost = "the reply was lost";
        throw isWrite ? new DoozerOutcomeUnknownException(Lost) : new DoozerUnavailableException(Lost);
    }
}
