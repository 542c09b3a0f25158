using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Operations.Streams;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>
/// Fails each call that the real reader and a commit make to the store, once for each file. The simulations translate such
/// failures themselves, so they do not show that the product's own translation loses and reorders nothing.
/// </summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StoreFaultTests
{
    private const string Key = "key";

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Events_EachCallOfTheStoreFailsOnce_AreAppliedOnceAndInOrder(bool losesReplies)
    {
        await using var application = await CommitApplication.StartAsync(silo => silo.Services
            .AddSingleton(services => services.GetRequiredService<ClientRegistration>().Create(services))
            .AddSingleton(services => FaultyClient.Create(services.GetRequiredService<DoozerClient>(), losesReplies)));
        var streams = application.Streams;
        var rejects = true;
        var calls = 0;
        streams.Inbox.Work = (subscriber, number) => subscriber switch
        {
            // The reader reads a batch again before it repeats a call.
            "repeated" when Interlocked.Increment(ref calls) == 1 => throw new InvalidOperationException("a brief failure"),
            "plain" when number == 2 && rejects => throw new EventRejectedException("The server is down."),
            _ => Task.CompletedTask,
        };
        application.Scripts.Handler = (grain, number, token) => grain.CommitOnceAsync(token, commit =>
        {
            grain.Box.Applied.Add(number);
            commit.Publish(grain.Stream(), new Numbered(number));
        });
        await streams.StreamOf(Key, OnceGrain.First).SubscribeAsync(streams.Inbox.ObserverOf("plain"));

        await streams.PublishAsync(["repeated"], [1, 2]);
        await streams.PublishAsync([Key], [1, 2, 3], OnceGrain.First);
        await streams.UntilFilesAsync(queued: 0, failed: 1);
        rejects = false;
        await Batches.CreateRepair(application.Store)
            .RetryAsync(StreamSelector.All.FindToRetry(await streams.SurveyAsync()), default);

        await streams.UntilFilesAsync(queued: 0);
        Assert.Equal([1, 2], Received("repeated"));
        Assert.Equal([1, 3, 2], Received("plain"));
        Assert.Equal([1, 2, 3], Received(Key));
        Assert.Equal([1, 2, 3], (await application.ReadAsync(typeof(OnceGrain), Key)).Applied);
        var repeated = streams.Inbox.Deliveries.First(each => each.Subscriber == "repeated").Token.SequenceNumber;
        string[] stages =
        [
            @"ReadPageAsync .*/\d/\*", @"WatchAsync .*/\d/\*", $@"GetAsync .*events/\d/{repeated:D16}", "GetAsync .*/handled",
            @"StatAsync .*events/\d/\d+", "CommitAsync Append", "CommitAsync Set .*/handled", "CommitAsync Delete .* of 3",
        ];
        var failed = string.Join('\n', ((FaultyClient)application.Silo.GetRequiredService<IDoozer>()).Failed);
        Assert.All(stages, stage => Assert.Matches(stage, failed));

        IEnumerable<int> Received(string subscriber) =>
            streams.Inbox.Deliveries.Where(each => each.Subscriber == subscriber).Select(each => each.Number);
    }
}
