using System.Buffers.Binary;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

public sealed class RequestWriterTests
{
    [Fact]
    public async Task Send_WhileAnotherIsWritten_IsFlushedWithTheNextWrite()
    {
        await using var stream = new BlockingStream();
        var writer = new RequestWriter(stream, exception => throw exception);

        writer.Send(new Request { Tag = 1 }, isOnlyRequest: true);
        writer.Send(new Request { Tag = 2 }, isOnlyRequest: false);
        writer.Send(new Request { Tag = 3 }, isOnlyRequest: true);
        var first = Assert.Single(stream.Writes);
        stream.Go();
        await stream.WaitForRequestsAsync(3);

        Assert.Equal([1], Tags(first));
        Assert.Equal([2, 3], Tags(stream.Writes.Skip(1).Single()));
    }

    [Fact]
    public async Task Send_FromManyThreads_WritesEachRequestWholeAndInItsCallersOrder()
    {
        const int Callers = 8;
        const int Each = 500;
        await using var stream = new BlockingStream();
        stream.Go();
        var writer = new RequestWriter(stream, exception => throw exception);

        // Some requests are large, so that buffers grow and are replaced.
        await Task.WhenAll(Enumerable.Range(0, Callers).Select(caller => Task.Run(() =>
        {
            for (var number = 0; number < Each; number++)
            {
                var path = new string('x', number % 100 == 0 ? 100_000 : 10);
                writer.Send(new Request { Tag = (caller * Each) + number, Path = path }, isOnlyRequest: number % 3 == 0);
            }
        })));
        await stream.WaitForRequestsAsync(Callers * Each);

        var tags = Tags([.. stream.Writes.SelectMany(bytes => bytes)]);
        Assert.Equal(Enumerable.Range(0, Callers * Each), tags.Order());
        Assert.All(tags.GroupBy(tag => tag / Each), caller => Assert.Equal(caller.Order(), caller));
    }

    [Fact]
    public async Task Send_StreamBreaks_NotifiesOnceAndWritesNothingMore()
    {
        await using var stream = new BlockingStream();
        var failed = new TaskCompletionSource<Exception>();
        var writer = new RequestWriter(stream, failed.SetResult);

        writer.Send(new Request { Tag = 1 }, isOnlyRequest: true);
        stream.Break();
        Assert.Equal("broken", (await failed.Task).Message);

        writer.Send(new Request { Tag = 2 }, isOnlyRequest: true);

        Assert.Single(stream.Writes);
    }

    private static List<int> Tags(byte[] bytes)
    {
        var tags = new List<int>();
        for (var rest = bytes.AsSpan(); rest.Length > 0;)
        {
            var length = BinaryPrimitives.ReadInt32BigEndian(rest);
            tags.Add(Request.Parser.ParseFrom(rest.Slice(sizeof(int), length)).Tag);
            rest = rest[(sizeof(int) + length)..];
        }

        return tags;
    }

    /// <summary>Accepts writes and delays their completion until the test releases them.</summary>
    private sealed class BlockingStream : MemoryStream
    {
        private readonly TaskCompletionSource _go = new();
        private readonly List<byte[]> _writes = [];
        private readonly ChangeMonitor _written = new();
        private int _requests;

        public List<byte[]> Writes
        {
            get
            {
                lock (_writes)
                {
                    return [.. _writes];
                }
            }
        }

        public void Go() => _go.SetResult();

        public void Break() => _go.SetException(new IOException("broken"));

        public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
        {
            lock (_writes)
            {
                _writes.Add(buffer.ToArray());
                _requests += Tags(_writes[^1]).Count;
            }

            _written.Notify();

            await _go.Task;
        }

        public Task WaitForRequestsAsync(int count) => _written.UntilAsync(() => Volatile.Read(ref _requests) >= count);
    }
}
