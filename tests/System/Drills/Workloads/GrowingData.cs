using System.Collections.Concurrent;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>A store, with a client and a grain storage for it.</summary>
internal sealed record StoreAccess(string Name, DoozerClient Client, IGrainStorage Storage);

/// <summary>Files or grain states of random sizes, which are spread over some stores.</summary>
internal sealed class GrowingData(string kind, IReadOnlyList<StoreAccess> stores, Random random)
{
    public const string Files = "files";
    public const string LargeStates = "large";
    public const string SmallStates = "small";

    private readonly ConcurrentQueue<Item> _written = new();
    private readonly ParallelOptions _writers = new() { MaxDegreeOfParallelism = kind == LargeStates ? 8 : 256 };
    private readonly string _name = $"{random.Next():x8}";
    private int _next;

    public int Count => _written.Count;

    /// <summary>Gets an upper bound of the space that the data takes for each byte of its values.</summary>
    public double Cost => kind == SmallStates ? 4 : 1.1;

    /// <summary>Adds values of about the given total size. Returns the message of the first rejection, or null.</summary>
    public async Task<string?> GrowAsync(long bytes)
    {
        var rejections = new ConcurrentQueue<string>();
        await Parallel.ForEachAsync(Draw(bytes).TakeWhile(_ => rejections.IsEmpty), _writers, async (item, _) =>
        {
            try
            {
                await AddAsync(item);
                _written.Enqueue(item);
            }
            catch (Exception exception)
                when (exception.GetBaseException() is DoozerException { Code: DoozerErrorCode.LimitExceeded })
            {
                rejections.Enqueue(exception.GetBaseException().Message);
            }
        });
        return rejections.FirstOrDefault();
    }

    /// <summary>Rewrites values with their size, and then one with less.</summary>
    public async Task RewriteAsync(int rounds)
    {
        for (var round = 0; round < rounds; round++)
        {
            await Parallel.ForEachAsync(_written.Take(2000), _writers, async (item, _) => await WriteAsync(item, item.Length));
        }

        await WriteAsync(_written.First(), length: 1);
    }

    public Task ClearAsync() => Parallel.ForEachAsync(
        _written, _writers, async (item, _) => await item.Store.Storage.ClearStateAsync("state", IdOf(item), item.State));

    private IEnumerable<Item> Draw(long bytes)
    {
        while (bytes > 0)
        {
            var length = kind switch
            {
                LargeStates => random.Next(50_000, 150_000),
                SmallStates => random.Next(50, 350),
                _ => random.Next(1, 20_000),
            };
            bytes -= length;
            yield return new(stores[_next % stores.Count], $"{_name}-{_next}", length, new([]));
            _next++;
        }
    }

    private GrainId IdOf(Item item) => GrainId.Create(kind, item.Key);

    private async Task AddAsync(Item item)
    {
        try
        {
            await WriteAsync(item, item.Length);
        }
        catch (DoozerOutcomeUnknownException exception)
            when (exception.Message.Contains("store is full", StringComparison.Ordinal))
        {
            // A rejection cannot settle a write whose earlier attempt was lost in a leader change. It must settle a new write.
            Console.WriteLine($"the outcome of writing {item.Key} to the full store is unknown; writing it once more");
            await WriteAsync(item, item.Length);
        }
    }

    private async Task WriteAsync(Item item, int length)
    {
        if (kind == Files)
        {
            await item.Store.Client.SetAsync($"/files/{item.Key}", new byte[length], Revision.Clobber);
            return;
        }

        // Repeated characters would be compressed, and not fill the store. The seed keeps the stored size of a rewrite.
        item.State.State = [new Random(length).GetHexString(length)];
        await item.Store.Storage.WriteStateAsync("state", IdOf(item), item.State);
    }

    private sealed record Item(StoreAccess Store, string Key, int Length, GrainState<List<string>> State);
}
