using Orleans.Doozer.Integration.Tests;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Delivers events between all kinds of producers and subscribers, wherever the store is.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamRouteTests : IsolatedStoreTest
{
    [Theory]
    [InlineData("embedded")]
    [InlineData("second store")]
    [InlineData("separate cluster")]
    [InlineData("access token")]
    public async Task Events_OnEachRoute_ReachAllSubscribersInOrderAndAreDeleted(string route)
    {
        await using var application = await CreateAsync(route);
        await application.StartAsync();
        var routing = await application.Cluster.AddRoutingSiloAsync();
        string[] keys = [.. Enumerable.Range(0, 16).Select(number => $"key {number}/\u00e9")];
        await application.Grain("grain").SubscribeAsync();
        await application.StreamOf("grain", Explicit).SubscribeAsync(application.Inbox.ObserverOf("client"));
        IServiceProvider?[] producers = [application.Cluster.Node(0).Services, routing.ServiceProvider, null];
        var start = await application.Store.RevisionAsync();

        RequestContext.Set(Inbox.ContextKey, "ann");
        foreach (var (index, producer) in producers.Index())
        {
            var streams = keys.Select(key => application.StreamOf(key, Implicit, producer))
                .Append(application.StreamOf("grain", Explicit, producer));
            await Task.WhenAll(streams.Select(stream => stream.OnNextBatchAsync([new(2 * index), new((2 * index) + 1)])));
        }

        RequestContext.Clear();
        await application.ExpectAsync([.. keys, "grain", "client"], Enumerable.Range(0, 6));
        Assert.All(
            application.Inbox.Deliveries, each => Assert.Equal(("ann", each.Number % 2), (each.Context, each.Token.EventIndex)));
        await application.UntilFilesAsync(queued: 0);
        var expected = route switch
        {
            "embedded" => application.Cluster.Client,
            "second store" => application.Cluster.ClusterClient.GetDoozer("queues"),
            _ => Store.Client,
        };
        var first = await expected.WaitAsync($"{Root}/*/*", start.Next).WaitAsync(TestTimes.Hang);
        Assert.StartsWith("batch/1 ", first.Text, StringComparison.Ordinal);
    }

    private static StreamApplication At(string uri) => new()
    {
        AddToSilo = silo => silo.AddDoozerStreams(Provider, uri),
        AddToClient = client => client.AddDoozerStreams(Provider, uri),
    };

    private async Task<StreamApplication> CreateAsync(string route)
    {
        switch (route)
        {
            case "second store":
                return new()
                {
                    Configure = options => options.ConfigureNode = (_, node) => node.Stores.Add("queues"),
                    AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.Store = "queues"),
                    AddToClient = client => client.AddDoozerStreams(Provider, streams => streams.Store = "queues"),
                };
            case "separate cluster":
                return At(Store.ConnectionString);
            case "access token":
                var token = await Store.CreateTokenAsync("shop", write: ["/orleans-stream/shop/**"]);
                return At(Store.Connect(token: token).ConnectionString);
            default:
                return new();
        }
    }
}
