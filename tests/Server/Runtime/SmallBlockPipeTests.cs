using System.Buffers;
using System.IO.Pipelines;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class SmallBlockPipeTests
{
    [Fact]
    public async Task Advance_SmallAndLargeBuffers_ArriveInOrderInSmallBlocks()
    {
        var pipe = new Pipe(new(pauseWriterThreshold: 0));
        var writer = new SmallBlockPipe(new Loop(pipe.Reader, pipe.Writer));
        var sent = new byte[1_000_020];
        new Random(1).NextBytes(sent);

        foreach (var part in (Range[])[0..10, 10..^10, ^10..])
        {
            var length = part.GetOffsetAndLength(sent.Length).Length;
            sent.AsSpan(part).CopyTo(writer.GetSpan(length));
            writer.Advance(length);
        }

        await writer.FlushAsync();
        var received = (await writer.Input.ReadAsync()).Buffer;
        Assert.True(received.ToArray().AsSpan().SequenceEqual(sent));
        foreach (var block in received)
        {
            Assert.InRange(block.Length, 0, 4096);
        }
    }

    private sealed record Loop(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
