using System.Collections.Concurrent;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.CommitApplication;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Two handlers that apply one event to one state both take effect, or one of them fails.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SecondHandlerTests(CommitFixture fixture) : IClassFixture<CommitFixture>
{
    private readonly CommitApplication _application = fixture.Application;
    private readonly string _key = NewKey();
    private readonly ConcurrentQueue<string> _outcomes = [];

    [Theory]
    [InlineData(typeof(NamedStateGrain), null, "points", "applied")]
    [InlineData(typeof(DerivedStateGrain), "balance", "points", "applied")]
    [InlineData(typeof(NamedStateGrain), null, null, "refused")]
    [InlineData(typeof(DerivedStateGrain), "points", "points", "refused")]
    public async Task TwoSubscriptions_ApplyOneEvent_NeedDifferentNames(Type type, string? first, string? second, string outcome)
    {
        await _application.RunAsync(type, _key, async grain =>
        {
            await StreamOf(grain).SubscribeAsync((_, token) => ApplyAsync(grain, token, first));
            await StreamOf(grain).SubscribeAsync((_, token) => ApplyAsync(grain, token, second));
        });

        await PublishAsync();

        await ExpectAsync(type, "applied", outcome);
    }

    [Fact]
    public async Task OneHandler_AppliesTwoChanges_NeedsANameForTheSecond()
    {
        await _application.RunAsync<NamedStateGrain>(_key, grain => StreamOf(grain).SubscribeAsync(async (_, token) =>
        {
            await ApplyAsync(grain, token, name: null);
            await RecordAsync(grain.CommitOnceAsync(token, _ => grain.Box.Value += 10));
            await ApplyAsync(grain, token, "second");
            await ApplyAsync(grain, token, "second");
        }));

        await PublishAsync();

        await ExpectAsync(typeof(NamedStateGrain), "applied", "applied", "refused", "repeated");
    }

    [Fact]
    public async Task Subscription_ReplacesOneThatHasAppliedTheEvent_SeesARepetition()
    {
        await _application.RunAsync<NamedStateGrain>(_key, async grain =>
        {
            var handles = new List<StreamSubscriptionHandle<Numbered>>();
            for (var count = 0; count < 2; count++)
            {
                var own = count;
                handles.Add(await StreamOf(grain).SubscribeAsync(async (_, token) =>
                {
                    await ApplyAsync(grain, token, name: null);
                    await handles[own].UnsubscribeAsync();
                }));
            }
        });

        await PublishAsync();

        await ExpectAsync(typeof(NamedStateGrain), "applied", "repeated");
    }

    private IAsyncStream<Numbered> StreamOf(ICommitter grain) =>
        ((Grain)grain).GetStreamProvider(Provider).GetStream<Numbered>(Explicit, _key);

    private Task PublishAsync() => _application.Streams.PublishAsync([_key], [1], Explicit);

    private Task ApplyAsync(ICommitter grain, StreamSequenceToken? token, string? name)
    {
        return RecordAsync(name is null ? grain.CommitOnceAsync(token, Add) : grain.CommitOnceAsync(token, name, Add));

        void Add(StateCommit commit) => grain.Box.Value++;
    }

    private async Task RecordAsync(Task<bool> call)
    {
        try
        {
            _outcomes.Enqueue(await call ? "applied" : "repeated");
        }
        catch (InvalidOperationException exception) when (exception.Message.Contains("another handler"))
        {
            _outcomes.Enqueue("refused");
        }
    }

    private async Task ExpectAsync(Type grain, params string[] outcomes)
    {
        await _application.Streams.UntilFilesAsync(queued: 0);
        Assert.Equal(outcomes, _outcomes.Order());
        Assert.Equal(outcomes.Count(each => each == "applied"), (await _application.ReadAsync(grain, _key)).Value);
    }
}
