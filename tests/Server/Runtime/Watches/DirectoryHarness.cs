using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Watches;

namespace Orleans.Doozer.Runtime.Tests.Watches;

/// <summary>A call of a directory's grain that has not run yet.</summary>
internal sealed record GrainCall(string Path, ChangeBatch Batch, TaskCompletionSource<Revision> Reply);

/// <summary>
/// The shipping directory hierarchy on one thread, without Orleans. The test decides when a grain call runs and whether it fails.
/// </summary>
internal sealed class DirectoryHarness : IDirectoryGrains, IDisposable
{
    private readonly Queue<IThreadPoolWorkItem> _feeds = [];
    private readonly List<GrainCall> _calls = [];

    public DirectoryHarness(int history = 20_000, long heap = 1L << 30, DoozerOptions? options = null)
    {
        options ??= new();
        Machine = new(new() { History = history });
        Memory = new(options, heap);
        var self = NodeId.Parse("SELF");
        var services = LoneNode.CreateServices(self, new InlineJournal(Machine, self), Time) with
        {
            Options = options,
            Memory = Memory,
        };
        Tree = new("default", () => Machine, services, this);
    }

    public bool AreReachable => true;

    public FakeTimeProvider Time { get; } = new();

    public StateMachine Machine { get; }

    public MemoryBudget Memory { get; }

    public DirectoryTree Tree { get; }

    public Dictionary<string, DirectoryActivation> Activations { get; } = [];

    public Revision Head => Machine.History.Head;

    /// <summary>Gets the calls that the feeds have made.</summary>
    public List<GrainCall> Calls
    {
        get
        {
            while (_feeds.TryDequeue(out var feed))
            {
                feed.Execute();
            }

            return _calls;
        }
    }

    public void Dispose()
    {
        Tree.Dispose();
    }

    void IDirectoryGrains.Schedule(IThreadPoolWorkItem feed, bool preferLocal) => _feeds.Enqueue(feed);

    public Func<ChangeBatch, Task<Revision>> Connect(string path) => batch =>
    {
        _calls.Add(new(path, batch, new()));
        return _calls[^1].Reply.Task;
    };

    /// <summary>Applies one slot that sets files.</summary>
    public void Write(params string[] paths) => Apply(paths.Select(path => (WriteKind.Set, path)));

    public void Apply(IEnumerable<(WriteKind Kind, string Path)> writes)
    {
        var commands = writes.Select(
            write => CommandCodec.Encode(new Command(null, write.Kind, write.Path, default, Revision.Clobber)));
        Machine.Apply(Machine.Applied.Next, BatchCodec.Encode([.. commands]));
        Tree.RouteAppliedChanges();
    }

    public Subscriber Subscribe(params string[] globs)
    {
        var subscriber = Tree.CreateSubscriber(Head.Next);
        Array.ForEach(globs, glob => Tree.Subscribe(subscriber, Glob.Parse(glob), Head.Next));
        return subscriber;
    }

    /// <summary>Runs a call, with another batch if one is given.</summary>
    public void Run(GrainCall call, ChangeBatch? batch = null)
    {
        _calls.Remove(call);
        var applied = Activate(call.Path).Apply(batch ?? call.Batch);
        Inline(() => call.Reply.SetResult(applied));
    }

    /// <summary>Fails a call, and lets its feed retry.</summary>
    public void Fail(GrainCall call)
    {
        _calls.Remove(call);
        Inline(() => call.Reply.SetException(new TimeoutException()));
        Inline(() => Time.Advance(TimeSpan.FromMilliseconds(100)));
    }

    /// <summary>Runs calls until only those of one directory remain, and returns the ones that it ran.</summary>
    public List<GrainCall> RunAll(string? except = null)
    {
        var ran = new List<GrainCall>();
        while (Calls.Find(call => call.Path != except) is { } call)
        {
            Run(call);
            ran.Add(call);
        }

        return ran;
    }

    public DirectoryActivation Activate(string path)
    {
        if (!Activations.TryGetValue(path, out var activation))
        {
            Activations[path] = activation = new(Tree, path, () => Deactivate(path));
        }

        return activation;
    }

    public void Deactivate(string path)
    {
        if (Activations.Remove(path, out var activation))
        {
            activation.Unload();
        }
    }

    // Under the test runner's synchronization context, a task's continuations would move to the thread pool.
    private static void Inline(Action complete)
    {
        var context = SynchronizationContext.Current;
        SynchronizationContext.SetSynchronizationContext(null);
        complete();
        SynchronizationContext.SetSynchronizationContext(context);
    }
}
