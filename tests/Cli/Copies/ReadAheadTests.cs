using System.Threading.Channels;
using Doozer.Cli.Copies;
using Microsoft.Extensions.Time.Testing;

namespace Doozer.Cli.Tests;

public sealed class ReadAheadTests
{
    [Fact]
    public async Task Source_ReaderPauses_IsAskedOnceInEachIntervalAndLosesNothing()
    {
        var time = new FakeTimeProvider();
        var asked = Channel.CreateUnbounded<int>();
        IAsyncEnumerable<int> source = AsyncEnumerable.Range(0, 4).Where(asked.Writer.TryWrite);
        await using IAsyncEnumerator<int> reader = ReadAhead.DuringPausesAsync(source, time, default).GetAsyncEnumerator();
        Assert.True(await reader.MoveNextAsync());
        Assert.Equal(0, await asked.Reader.ReadAsync());
        Assert.Equal(0, asked.Reader.Count);

        time.Advance(ReadAhead.Interval);

        Assert.Equal(1, await asked.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang));
        List<int> rest = [];
        while (await reader.MoveNextAsync())
        {
            rest.Add(reader.Current);
        }

        Assert.Equal([1, 2, 3], rest);
    }

    [Fact]
    public async Task Source_Fails_FailsTheReaderAfterItsItems()
    {
        IAsyncEnumerable<int> source = AsyncEnumerable.Range(0, 2).Select(item => item == 0 ? item : throw new IOException());

        await Assert.ThrowsAsync<IOException>(
            async () => await ReadAhead.DuringPausesAsync(source, TimeProvider.System, default).ToListAsync());
    }
}
