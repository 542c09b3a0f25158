using System.Collections.Concurrent;
using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Playwright;
using Orleans.Configuration;
using Orleans.Doozer.TestingHost;
using Orleans.Serialization;
using Orleans.Streams;
using Orleans.Streams.Core;
using static Microsoft.Playwright.Assertions;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>An operator who has only the web UI repairs the streams of an application on three silos.</summary>
[Collection(OneBrowser.Name)]
public sealed class StreamApplicationTests(Browser browser)
{
    // A batch of the first provider fails within seconds. One of the second blocks its stream for hours.
    private const string Impatient = "events";
    private const string Patient = "mail";

    [SkippableFact]
    public async Task Operator_SubscribersThrowAndHangAndAClassIsGone_FindsEachCauseAndAccountsForEveryOrder()
    {
        Browser.Require();
        var ledger = new Ledger();
        await using var cluster = await StartAsync(ledger);
        using var viewer = new ViewerNode();
        viewer.Serve(cluster.Node(0).Services);
        await using var host = await ViewerHost.StartAsync(
            viewer, new() { Address = new(IPAddress.Loopback, 0), ReadWriteSecret = Site.ReadWrite });
        await using var user = await Visitor.CreateAsync(browser, host.Address);
        await PublishAsync(cluster, Impatient, "north", new OrderPlaced(1, "unpriced"));
        await PublishAsync(cluster, Patient, "south", new OrderPlaced(2, "unpriced"), new(3, "tea"));
        await PublishAsync(cluster, Patient, "east", new OrderPlaced(4, "slow"));
        await PublishAsync(cluster, Patient, "west", new OrderPlaced(5, "tea"));
        await PublishRenamedAsync(cluster, "old", new(6, "cocoa"));
        await user.SignInAsync(Site.ReadWrite);
        var page = await user.OpenAsync("/");

        await user.Expect("first-soon").ToContainTextAsync("2 batches of stream events have failed");
        await page.SaveScreenshotAsync("on-call-overview");
        await page.GetByTestId("first-soon").GetByRole(AriaRole.Link, new() { Name = Impatient }).ClickAsync();
        await Expect(page.Stream("orders/north")).ToContainTextAsync("order 1 has no price");
        await Expect(page.Stream("orders/south")).ToContainTextAsync("order 2 has no price");
        await Expect(page.Stream("orders/east")).ToContainTextAsync("billing/east");
        await Expect(page.Stream("orders/old")).ToContainTextAsync("Failed");
        await page.SaveScreenshotAsync("on-call-streams");

        await OpenAsync(user, "old");
        await user.Expect("batch-event").ToContainTextAsync("OrderBooked");
        await user.Expect("batch-event").ToContainTextAsync("cocoa");
        await user.Expect("batch").ToContainTextAsync("renamed");
        await page.SaveScreenshotAsync("on-call-renamed");
        await ConfirmAsync(page, "Failed", "Discard");

        await OpenAsync(user, "east");
        await user.Expect("batch-failure").ToContainTextAsync("restart its silo");
        await user.Expect("stream-summary").ToContainTextAsync("A subscriber does not answer");
        await Expect(page.Batch("Waiting")).ToBeVisibleAsync();
        await Expect(page.Batch("Waiting").ExactButton("Discard")).ToBeVisibleAsync();
        await page.SaveScreenshotAsync("on-call-hanging");
        ledger.Answer.SetResult();
        await user.Expect("batch").ToHaveCountAsync(0);

        await OpenAsync(user, "south");
        await Expect(page.GetByTestId("batch-event")).ToContainTextAsync("\"item\": \"unpriced\"", new() { IgnoreCase = true });
        await user.Expect("batch-failure").Not.ToContainTextAsync("restart its silo");
        await page.SaveScreenshotAsync("on-call-blocked");
        await ConfirmAsync(page, "Blocking", "Discard");
        await user.Expect("batch").ToHaveCountAsync(0);

        await OpenAsync(user, "north");
        await user.Expect("batch-event").ToContainTextAsync("unpriced");
        ledger.HasAllPrices = true;
        await ConfirmAsync(page, "Failed", "Retry");

        await user.SwitchToAsync("Streams");
        await user.Expect("streams-summary").ToHaveTextAsync("No stream has queued or failed events.");
        Assert.Equal([1, 3, 4, 5], ledger.Billed.Distinct().Order());
        Assert.Empty(user.Faults);
    }

    private static async Task OpenAsync(Visitor user, string shop)
    {
        await user.SwitchToAsync("Streams");
        await user.Page.Stream($"orders/{shop}").GetByRole(AriaRole.Link).ClickAsync();
    }

    private static async Task ConfirmAsync(IPage page, string state, string command)
    {
        await page.Batch(state).ExactButton(command).ClickAsync();
        await page.GetByTestId("agree").ClickAsync();
        await Expect(page.GetByTestId("repair-result")).ToContainTextAsync("1 batch.");
    }

    private static async Task PublishAsync(DoozerTestCluster cluster, string provider, string shop, params OrderPlaced[] orders)
    {
        var client = cluster.Node(0).Services.GetRequiredService<IClusterClient>();
        foreach (var order in orders)
        {
            await client.GetStreamProvider(provider).GetStream<OrderPlaced>("orders", shop).OnNextAsync(order);
        }
    }

    /// <summary>Queues an event as an earlier deployment did, in which its class had another name.</summary>
    private static async Task PublishRenamedAsync(DoozerTestCluster cluster, string shop, OrderPlaced order)
    {
        var silo = cluster.Node(0).Services;
        var events = silo.GetRequiredService<Serializer>().SerializeToArray<List<object>>([order]);
        "OrderBooked"u8.CopyTo(events.AsSpan(events.AsSpan().IndexOf("OrderPlaced"u8)));
        var service = silo.GetRequiredService<IOptions<ClusterOptions>>().Value.ServiceId;
        byte[] batch = [.. Encoding.ASCII.GetBytes($"batch/1 orders {shop} 0\n"), .. events];
        await cluster.ClientOf(0).Transaction().Append($"/orleans-stream/{service}/{Impatient}/0", batch).CommitAsync();
    }

    private static Task<DoozerTestCluster> StartAsync(Ledger ledger) => DoozerTestCluster.StartAsync(3, cluster =>
    {
        cluster.StartTimeout = TestTimes.Hang;
        cluster.ConfigureNode = (_, node) => node.Times = TestTimes.LongElections;
        cluster.ConfigureSilo = silo =>
        {
            silo.AddDoozerGrainStorage("PubSubStore").AddDoozerStreams(Impatient).AddDoozerStreams(Patient);
            silo.Services.AddSingleton(ledger)
                .Configure<StreamPullingAgentOptions>(Impatient, agent => agent.MaxEventDeliveryTime = TimeSpan.FromSeconds(0.5))
                .Configure<StreamPullingAgentOptions>(Patient, agent => agent.MaxEventDeliveryTime = TimeSpan.FromHours(1));
        };
    });
}

[GenerateSerializer]
public sealed record OrderPlaced([property: Id(0)] int Number, [property: Id(1)] string Item);

public interface IBillingGrain : IGrainWithStringKey;

/// <summary>The state that the test shares with its subscribers.</summary>
public sealed class Ledger
{
    private volatile bool _hasAllPrices;

    public ConcurrentQueue<int> Billed { get; } = new();

    public TaskCompletionSource Answer { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public bool HasAllPrices
    {
        get => _hasAllPrices;
        set => _hasAllPrices = value;
    }
}

[ImplicitStreamSubscription("orders")]
public sealed class BillingGrain(Ledger ledger) : Grain, IBillingGrain, IStreamSubscriptionObserver
{
    public Task OnSubscribed(IStreamSubscriptionHandleFactory handleFactory) =>
        handleFactory.Create<OrderPlaced>().ResumeAsync(BillAsync);

    private async Task BillAsync(OrderPlaced order, StreamSequenceToken? token)
    {
        if (order.Item == "unpriced" && !ledger.HasAllPrices)
        {
            throw new InvalidOperationException($"order {order.Number} has no price");
        }

        if (order.Item == "slow")
        {
            await ledger.Answer.Task;
        }

        ledger.Billed.Enqueue(order.Number);
    }
}
