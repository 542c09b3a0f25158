using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Benchmarks.Features;

/// <summary>One row at one size: its generated inputs, its interfaces, and the resources of its setup.</summary>
internal sealed class Trial : IAsyncDisposable
{
    private const int Callers = 16;
    private const int FilesPerTransaction = 100;

    private readonly RowRun _run;
    private readonly Stack<Func<ValueTask>> _cleanups = [];
    private readonly CancellationTokenSource _stop = new();
    private readonly SemaphoreSlim _signals = new(0);

    public Trial(RowRun run, int size, int seed)
    {
        _run = run;
        Size = size;
        var random = new Random(seed ^ size);
        Keys = [.. Enumerable.Range(0, size).Select(i => $"k{random.GetHexString(random.Next(4, 12), lowercase: true)}-{i}")];
        Values = [.. Enumerable.Range(0, size).Select(_ => random.GetHexString(random.Next(50, 150), lowercase: true))];
    }

    public int Size { get; }

    /// <summary>Gets a name that the row's other trials do not use.</summary>
    public string Name => field ??= $"size{Size}";

    /// <summary>Gets the trial's directory.</summary>
    public string Root => field ??= $"/{Name}";

    /// <summary>Gets <see cref="Size"/> different names in random order.</summary>
    public string[] Keys { get; }

    /// <summary>Gets <see cref="Size"/> texts of about 100 bytes.</summary>
    public string[] Values { get; }

    public IDoozer Doozer => _run.Doozer;

    public string Cluster => _run.Cluster;

    public CommandRunner Cli => _run.Commands;

    public ApiClient Api => _run.Api;

    public FeatureSilo Silo => _run.Silo ?? throw new InvalidOperationException("only a row for grains has a silo");

    /// <summary>Gets a token that is canceled after the measurement.</summary>
    public CancellationToken Stop => _stop.Token;

    /// <summary>Fails the row unless the operation had its effect, because doing nothing would pass the check.</summary>
    public static void Require<T>(T actual, T expected)
    {
        if (!EqualityComparer<T>.Default.Equals(actual, expected))
        {
            throw new InvalidOperationException($"the operation returned {actual} instead of {expected}");
        }
    }

    /// <summary>Makes calls from several callers. Unlike <see cref="Parallel"/>, it stays on a grain's scheduler.</summary>
    public static Task RepeatAsync(int count, int callers, Func<int, Task> call)
    {
        var next = -1;
        return Task.WhenAll(Enumerable.Range(0, callers).Select(async _ =>
        {
            for (var i = Interlocked.Increment(ref next); i < count; i = Interlocked.Increment(ref next))
            {
                await call(i);
            }
        }));
    }

    public string PathOf(int file) => $"{Root}/{Keys[file]}";

    /// <summary>Returns a path in a tree whose directories have ten entries each.</summary>
    public string DeepPathOf(int file) => $"{Root}/{string.Join('/', $"{file / 10:00000}".ToCharArray())}/{Keys[file]}";

    /// <summary>Makes <see cref="Size"/> calls, a few at a time.</summary>
    public Task EachAsync(Func<int, Task> call) => RepeatAsync(Size, Callers, call);

    /// <summary>Makes <see cref="Size"/> calls, one after another.</summary>
    public Task InTurnAsync(Func<int, Task> call) => RepeatAsync(Size, 1, call);

    /// <summary>Makes <see cref="Size"/> calls at once.</summary>
    public Task AtOnceAsync(Func<int, Task> call) => RepeatAsync(Size, Size, call);

    /// <summary>Makes one call for every 100 of <see cref="Size"/>, for calls that are costly even in an empty store.</summary>
    public Task SampleAsync(Func<int, Task> call) => RepeatAsync(Math.Max(Size / 100, 1), 1, call);

    /// <summary>Writes <see cref="Size"/> files, by default to <see cref="Root"/>, and returns the last revision.</summary>
    public async Task<Revision> FillAsync(Func<int, string>? path = null, Func<int, string>? value = null)
    {
        path ??= PathOf;
        value ??= file => Values[file];
        int[][] chunks = [.. Enumerable.Range(0, Size).Chunk(FilesPerTransaction)];
        await RepeatAsync(chunks.Length, 4, chunk => chunks[chunk]
            .Aggregate(Doozer.Transaction(), (all, file) => all.Set(path(file), Encoding.UTF8.GetBytes(value(file))))
            .CommitAsync());
        return await Doozer.RevisionAsync();
    }

    /// <summary>Writes <see cref="Size"/> files twice, and returns the revision in between.</summary>
    public async Task<Revision> FillAndChangeAsync(Func<int, string>? path = null)
    {
        var filled = await FillAsync(path);
        await FillAsync(path, _ => "changed");
        return filled;
    }

    /// <summary>Reports events, such as deliveries, to <see cref="ExpectAsync"/>.</summary>
    public Task SignalAsync(int events = 1)
    {
        if (events > 0)
        {
            _signals.Release(events);
        }

        return Task.CompletedTask;
    }

    /// <summary>Waits for a number of events that <see cref="SignalAsync"/> reports.</summary>
    public Task ExpectAsync(int events) => RepeatAsync(events, 1, _ => _signals.WaitAsync());

    /// <summary>Runs a step after the measurement.</summary>
    public void Defer(Func<ValueTask> cleanup) => _cleanups.Push(cleanup);

    /// <summary>Disposes an object after the measurement.</summary>
    public void Keep(IDisposable resource) => Defer(() =>
    {
        resource.Dispose();
        return ValueTask.CompletedTask;
    });

    /// <summary>Waits after the measurement for a task that <see cref="Stop"/> cancels.</summary>
    public void RunUntilStop(Task task) => Defer(async () =>
    {
        await task.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (task.IsFaulted)
        {
            await task;
        }
    });

    /// <summary>Starts an application with its own client, which runs until after the measurement.</summary>
    public async Task<IServiceProvider> StartHostAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Services.AddDoozerClient(Cluster, _run.Configure));
        var host = builder.Build();
        Defer(((IAsyncDisposable)host).DisposeAsync);
        await host.StartAsync();
        Defer(() => new(host.StopAsync()));
        await host.Services.GetRequiredService<IDoozer>().NopAsync();
        return host.Services;
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        while (_cleanups.TryPop(out var cleanup))
        {
            await cleanup();
        }

        _stop.Dispose();
    }
}
