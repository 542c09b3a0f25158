using System.Runtime.CompilerServices;
using System.Threading.Channels;

namespace Doozer.Cli.Copies;

/// <summary>Keeps a node from releasing a snapshot while the command's output is not read, as by a pager or a paused upload.</summary>
internal static class ReadAhead
{
    /// <summary>The longest time between two requests. A node releases a snapshot after ten idle minutes.</summary>
    internal static readonly TimeSpan Interval = TimeSpan.FromMinutes(4);

    /// <summary>Passes the items on, and also fetches one whenever the reader has paused for <see cref="Interval"/>.</summary>
    internal static async IAsyncEnumerable<T> DuringPausesAsync<T>(
        IAsyncEnumerable<T> source, TimeProvider time, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken);
        var fetched = Channel.CreateUnbounded<T>();
        var demands = Channel.CreateUnbounded<bool>();
        Task fetching = FetchAsync();
        try
        {
            await foreach (T item in fetched.Reader.ReadAllAsync(cancellationToken))
            {
                yield return item;
                demands.Writer.TryWrite(true);
            }

            await fetching;
        }
        finally
        {
            await stop.CancelAsync();
            await fetching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        async Task FetchAsync()
        {
            try
            {
                await foreach (T item in source.WithCancellation(stop.Token))
                {
                    // The timer starts first, because the reader can block as soon as it has the item.
                    Task demanded = demands.Reader.WaitToReadAsync(stop.Token).AsTask().WaitAsync(Interval, time, stop.Token);
                    fetched.Writer.TryWrite(item);
                    await demanded.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                    stop.Token.ThrowIfCancellationRequested();
                    demands.Reader.TryRead(out _);
                }
            }
            finally
            {
                fetched.Writer.Complete();
            }
        }
    }
}
