using System.Reflection;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>How <see cref="DirectorySubscriber"/> verifies its cursor and chooses a node, with scripted grains.</summary>
public sealed class DirectorySubscriberTests : IDisposable
{
    private static readonly ReadStatus Joined = new(DoozerErrorCode.None, null, new(100), 100, "first");
    private static readonly ReadStatus NotJoined = new(DoozerErrorCode.Unavailable, null, default, 0);
    private static readonly DoozerException NoStore = new(DoozerErrorCode.Other, "there is no such store");
    private readonly CancellationTokenSource _stop = new(TestTimes.Hang);
    private ReadStatus _gateway = Joined;
    private Func<string, ReadStatus> _subscribe = _ => Joined;

    public void Dispose() => _stop.Dispose();

    [Fact]
    public Task Run_CursorBeyondTheStore_ThrowsTooLate() => Assert.ThrowsAsync<DoozerTooLateException>(() => RunAsync(5000));

    [Fact]
    public async Task Run_ClusterReplacedAndGatewayNotJoined_ThrowsTooLate()
    {
        _subscribe = node =>
        {
            _gateway = NotJoined;
            return node == "A" ? NotJoined : Joined with { Cluster = "second" };
        };

        await Assert.ThrowsAsync<DoozerTooLateException>(() => RunAsync(50));
    }

    [Fact]
    public async Task Run_OneNodeLacksTheStore_UsesAnother()
    {
        _subscribe = node => node == "A" ? throw NoStore : Joined;

        Assert.Equal(new Revision(101), (await RunAsync(101)).Revision);
    }

    [Fact]
    public async Task Run_TooLateOnTheOnlyNodeWithTheStore_ThrowsTooLate()
    {
        _subscribe = node => node == "A" ? Joined with { Error = DoozerErrorCode.TooLate } : throw NoStore;

        await Assert.ThrowsAsync<DoozerTooLateException>(() => RunAsync(1));
    }

    private static Scripted Fake(Type type, Func<MethodInfo, object?[], object?> answer)
    {
        var proxy = (Scripted)DispatchProxy.Create(type, typeof(Scripted));
        proxy.Answer = answer;
        return proxy;
    }

    /// <summary>Runs a subscriber until it handles a change.</summary>
    private async Task<DoozerEvent> RunAsync(long from)
    {
        var grains = (IGrainFactory)Fake(typeof(IGrainFactory), (method, args) => method.Name switch
        {
            nameof(IGrainFactory.GetGrain) =>
                Fake(method.GetGenericArguments()[0], (call, values) => Answer((string)args[0]!, call.Name, values)),
            nameof(IGrainFactory.CreateObjectReference) => args[0],
            _ => null,
        });
        DoozerEvent? first = null;
        var run = new DirectorySubscriber(grains, "/d", new(from)).RunAsync(
            changes =>
            {
                first = changes[0];
                return _stop.CancelAsync();
            },
            _stop.Token);
        await run.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (first is null)
        {
            await run;
        }

        return first!;
    }

    private Task Answer(string key, string method, object?[] args) => method switch
    {
        nameof(IStoreGrain.Route) => Task.FromResult(new RouteReply("A", ["A", "B"], _gateway)),
        nameof(IStoreGrain.Position) => Task.FromResult(
            ((DoozerRead)args[0]!).Revision > Joined.Revision ? _gateway with { Error = DoozerErrorCode.TooLate } : _gateway),
        nameof(IDirectoryGrain.Subscribe) => SubscribeAsync(key, (SubscribeRequest)args[0]!, (IDirectoryObserver)args[1]!),
        _ => Task.CompletedTask,
    };

    private async Task<ReadStatus> SubscribeAsync(string key, SubscribeRequest request, IDirectoryObserver observer)
    {
        Assert.True(DirectoryGrainKeys.TryParse(key, out _, out var node, out _));
        var status = _subscribe(node);
        DoozerEvent change = new(DoozerEventKind.Set, "/d/x", default, request.From, null);
        await observer.OnChanges(new(request.Id, status, [change], request.From.Next));
        return status;
    }

    public class Scripted : DispatchProxy
    {
        public Func<MethodInfo, object?[], object?> Answer { get; set; } = null!;

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => Answer(targetMethod!, args!);
    }
}
