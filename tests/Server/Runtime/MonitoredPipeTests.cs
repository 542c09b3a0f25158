using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Placement;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class MonitoredPipeTests
{
    [Theory]
    [InlineData(20, 1, 10_000, false, 1)]
    [InlineData(20, 1, 10_000, true, 0)]
    [InlineData(20, 1, 100, false, 0)]
    [InlineData(3, 600, 100_000, false, 0)]
    public async Task Flush_WritesWithoutInput_ReportsOneStall(int writes, int seconds, int bytes, bool receives, int expected)
    {
        var time = new FakeTimeProvider();
        var input = new Pipe();
        var stalls = 0;
        var isSilent = false;
        var transport = new Transport(input.Reader, PipeWriter.Create(Stream.Null));
        var pipe = new MonitoredPipe(transport, time, () => isSilent = true, () => stalls++);

        for (var i = 0; i < writes; i++)
        {
            await pipe.Output.WriteAsync(new byte[bytes]);
            time.Advance(TimeSpan.FromSeconds(seconds));
            if (receives)
            {
                await input.Writer.WriteAsync(new byte[1]);
                var partial = (await pipe.Input.ReadAsync()).Buffer;
                pipe.Input.AdvanceTo(partial.Start, partial.End);
            }
        }

        Assert.Equal(expected, stalls);
        Assert.Equal(!receives, isSilent);
        Assert.Equal(receives, pipe.LastReceived == time.GetTimestamp());
    }

    private sealed record Transport(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
