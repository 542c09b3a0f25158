using System.Buffers;
using System.IO.Pipelines;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class TransferShareTests
{
    private const int MiB = 1 << 20;
    private readonly FakeTimeProvider _time = new();
    private readonly TransferBudget _budget;

    public TransferShareTests() => _budget = new(128 * MiB, _time);

    private TransferShare Share => _budget.Responses;

    [Fact]
    public void TryReserve_ManyReadersOfOneValue_CountsItOnce()
    {
        var value = new byte[MiB];

        var readers = Enumerable.Range(0, 1000).Select(_ => Client("a").TryReserve(new(10, value))!).ToList();

        Assert.Equal(MiB + 10_000, Share.Used);
        readers.ForEach(reader => reader.Dispose());
        Assert.Equal(0, Share.Used);
    }

    [Fact]
    public async Task Reserve_TokensFlood_AnotherTokenGoesFirst()
    {
        var flood = ((string[])["a", "b"]).SelectMany(token => Enumerable.Repeat(Client(token), 10))
            .Select(client => client.ReserveAsync(MiB, default)).ToList();
        Assert.Equal(4 * MiB, Share.Used);
        Client("c").TryReserve(new(50_000))!.Dispose();
        var other = Client("c").ReserveAsync(MiB, default);
        Assert.False(other.IsCompleted);

        (await flood[0]).Dispose();

        await other.WaitAsync(TestTimes.Hang);
        Assert.Equal(4, flood.Count(request => request.IsCompleted));
    }

    [Fact]
    public async Task Reserve_FirstWaiterIsCanceled_AdmitsTheNext()
    {
        using var held = Client(null).Add(new(3 * MiB));
        using var cancel = new CancellationTokenSource();
        var large = Client(null).ReserveAsync(2 * MiB, cancel.Token);
        var small = Client(null).ReserveAsync(MiB, default);

        await cancel.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => large);
        (await small.WaitAsync(TestTimes.Hang)).Dispose();
        Assert.Equal(3 * MiB, Share.Used);
    }

    [Fact]
    public async Task Reserve_HolderStallsWhileAnotherWaits_DisconnectsOnlyThatHolder()
    {
        var isWriterDisconnected = false;
        var writer = new TransferClient(Share, _ => isWriterDisconnected = true);
        using var received = writer.Add(new(MiB / 2));
        writer.BeginWrite();
        IDisposable? stalled = null;
        stalled = new TransferClient(Share, _ => stalled!.Dispose()).Add(new(2 * MiB));
        var isSlowDisconnected = false;
        var slow = new TransferClient(Share, _ => isSlowDisconnected = true);
        using var held = slow.Add(new(2 * MiB));
        _time.Advance(2 * TransferShare.StallTimeout);
        slow.ReportProgress();
        var waiting = Client(null).ReserveAsync(MiB, default);

        _time.Advance(TimeSpan.FromSeconds(1));

        await waiting.WaitAsync(TestTimes.Hang);
        Assert.False(isSlowDisconnected);
        Assert.False(isWriterDisconnected);
    }

    [Fact]
    public async Task SlicedOutput_ReaderIsSlow_HoldsTheMessageInTheShareAndKeepsTheOrder()
    {
        var pipe = new Pipe();
        var output = new SlicedOutput(pipe.Writer, Client(null), _budget, new(Share));
        var sent = new byte[MiB + 20];
        new Random(1).NextBytes(sent);
        foreach (var part in (byte[][])[sent[..10], sent[10..^10], sent[^10..]])
        {
            part.CopyTo(output.GetSpan(part.Length));
            output.Advance(part.Length);
        }

        var flush = output.FlushAsync();

        Assert.InRange(Share.Used, MiB, 2 * MiB);
        var received = new byte[sent.Length];
        await pipe.Reader.AsStream().ReadExactlyAsync(received);
        await flush;
        Assert.True(received.AsSpan().SequenceEqual(sent));
        Assert.Equal(0, Share.Used);
    }

    [Fact]
    public async Task FramedInput_ShareIsFull_ReadsALargeMessageOnlyAfterARelease()
    {
        var pipe = new Pipe();
        var input = new FramedInput(pipe.Reader, Client(null), default);
        var held = Client(null).Add(new(4 * MiB));
        pipe.Writer.Write("preamble"u8);
        await pipe.Writer.WriteAsync((byte[])[0, 0, 0, 0, 0, 0, 16, 0]);
        var start = (await input.ReadAsync()).Buffer;
        input.AdvanceTo(start.GetPosition(8), start.End);
        await pipe.Writer.WriteAsync(new byte[1]);

        var read = input.ReadAsync();

        Assert.False(read.IsCompleted);
        held.Dispose();
        await read;
        Assert.Equal(MiB + 8, Share.Used);
        await input.CompleteAsync();
        Assert.Equal(0, Share.Used);
    }

    private TransferClient Client(string? token) => new(Share, Assert.Fail) { Token = token };
}
