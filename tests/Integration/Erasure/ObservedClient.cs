using System.Reflection;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>A client that passes the requests of an erasure to a test, also those that other grains make for it.</summary>
public class ObservedClient : DispatchProxy
{
    private const string ContextKey = "erasing";

    private IDoozer _real = null!;

    /// <summary>Gets or sets a step that precedes each write, and can fail it.</summary>
    public Func<Task> BeforeCommit { get; set; } = () => Task.CompletedTask;

    /// <summary>Gets or sets a step that follows the read of each page of a glob.</summary>
    public Func<string, DoozerPage, Task> AfterPage { get; set; } = (_, _) => Task.CompletedTask;

    /// <summary>Observes the requests of the rest of the calling asynchronous method.</summary>
    public static void Begin() => RequestContext.Set(ContextKey, true);

    public static IDoozer Create(IDoozer real)
    {
        var client = Create<IDoozer, ObservedClient>();
        ((ObservedClient)client)._real = real;
        return client;
    }

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
    {
        var isObserved = RequestContext.Get(ContextKey) is true;
        return targetMethod!.Name switch
        {
            nameof(IDoozer.CommitAsync) when isObserved => CommitAsync(),
            nameof(IDoozer.ReadPageAsync) when isObserved => ReadPageAsync(),
            _ => Perform(),
        };

        object? Perform() => targetMethod.Invoke(_real, BindingFlags.DoNotWrapExceptions, null, args, null);

        async Task<TransactionResult> CommitAsync()
        {
            await BeforeCommit();
            return await (Task<TransactionResult>)Perform()!;
        }

        async Task<DoozerPage> ReadPageAsync()
        {
            var page = await (Task<DoozerPage>)Perform()!;
            await AfterPage((string)args![0]!, page);
            return page;
        }
    }
}
