using System.Threading.Channels;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>
/// Tests request batching. With up to eight requests in flight, each is sent alone; above that, a batch holds an eighth of them.
/// </summary>
public sealed class BatchedCallsTests
{
    private const int UnbatchedLimit = 8;
    private readonly FakeTimeProvider _time = new();
    private readonly Channel<SentBatch> _departures = Channel.CreateUnbounded<SentBatch>();
    private readonly BatchedCalls<string, string> _calls;

    public BatchedCallsTests()
    {
        var options = new DoozerClientOptions();
        _calls = new(
            new ChannelPool(new OrleansTransport(() => FakeStore.Create().Grains, options), options, _time, new Random(1)),
            new ClusterConnection(),
            _time,
            static () => new(ChannelKind.Initial, 0),
            async (_, request) => (await Leave(request))[0]!,
            (_, requests) => Leave(requests),
            static request => request.Length,
            static (_, _) => true);
    }

    [Fact]
    public async Task Send_BatchNotFull_WaitsForAnotherRequest()
    {
        await SendUnansweredAsync();
        var held = _calls.Send("a");
        Assert.Null(held.Channel);

        _ = _calls.Send("b");
        Assert.Equal(["a", "b"], (await NextAsync()).Requests);
        Assert.NotNull(held.Channel);
    }

    [Fact]
    public async Task Send_BatchNotFull_IsSentWhenAReplyArrives()
    {
        var unanswered = await SendUnansweredAsync();
        _ = _calls.Send("a");
        unanswered[0].Answer.SetResult(["answer"]);
        Assert.Equal(["a"], (await NextAsync()).Requests);
    }

    [Fact]
    public async Task Send_NoReplyArrives_IsSentWhenTheHoldExpires()
    {
        await SendUnansweredAsync();
        var held = _calls.Send("a");
        _time.Advance(RequestBatcher<string>.MaxWait - TimeSpan.FromTicks(1));
        Assert.Null(held.Channel);

        _time.Advance(TimeSpan.FromTicks(1));
        Assert.Equal(["a"], (await NextAsync()).Requests);
    }

    [Fact]
    public async Task Send_AfterAHold_IsHeldForAFullHoldTime()
    {
        await SendUnansweredAsync();
        _ = _calls.Send("a");
        _time.Advance(RequestBatcher<string>.MaxWait / 2);
        _ = _calls.Send("b");
        Assert.Equal(["a", "b"], (await NextAsync()).Requests);

        // The timer of the first hold must not release the second.
        var held = _calls.Send("c");
        _time.Advance(RequestBatcher<string>.MaxWait / 2);
        Assert.Null(held.Channel);
        _time.Advance(RequestBatcher<string>.MaxWait / 2);
        Assert.Equal(["c"], (await NextAsync()).Requests);
    }

    [Fact]
    public async Task Send_FillsABatch_IsSentImmediately()
    {
        await SendUnansweredAsync();
        var large = new string('a', StoreBatches.FullBytes);
        _ = _calls.Send(large);
        Assert.Equal([large], (await NextAsync()).Requests);

        // Requests that were already sent do not count toward the next batch.
        Assert.Null(_calls.Send("b").Channel);
    }

    [Fact]
    public async Task Send_MaximumBatchSize_IsSentWithoutWaitingForAnEighth()
    {
        var (sent, gathered) = (0, 0);
        while (sent <= 9 * StoreBatches.MaxRequests || gathered > 0)
        {
            _ = _calls.Send("");
            sent++;
            gathered++;
            if (gathered * UnbatchedLimit >= sent || gathered == StoreBatches.MaxRequests)
            {
                Assert.Equal(gathered, (await NextAsync()).Requests.Length);
                gathered = 0;
            }
        }

        var held = Enumerable.Range(1, StoreBatches.MaxRequests - 1).Select(_ => _calls.Send("")).ToList();
        Assert.All(held, call => Assert.Null(call.Channel));

        _ = _calls.Send("the last that it may have");
        Assert.Equal(StoreBatches.MaxRequests, (await NextAsync()).Requests.Length);
        Assert.All(held, call => Assert.NotNull(call.Channel));
    }

    /// <summary>Sends enough unanswered requests that the next one is held.</summary>
    private async Task<List<SentBatch>> SendUnansweredAsync()
    {
        var sent = new List<SentBatch>();
        for (var i = 0; i < UnbatchedLimit; i++)
        {
            _ = _calls.Send($"first {i}");
            sent.Add(await NextAsync());
        }

        return sent;
    }

    private async Task<SentBatch> NextAsync() => await _departures.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang);

    private Task<string?[]> Leave(params string[] requests)
    {
        var departure = new SentBatch(requests, new(TaskCreationOptions.RunContinuationsAsynchronously));
        Assert.True(_departures.Writer.TryWrite(departure));
        return departure.Answer.Task;
    }

    private sealed record SentBatch(string[] Requests, TaskCompletionSource<string?[]> Answer);
}
