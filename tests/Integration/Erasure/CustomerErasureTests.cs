using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Searches the data directories of three nodes for a customer, before and after the manual's recipe.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class CustomerErasureTests
{
    private const string Key = "ann.erased.example";
    private const string EndOfLongKey = "only.in.the.name.record";
    private const string Address = "1 Erased Street";
    private const string Event = "Delivered to Erased Street";
    private const string KeptAddress = "2 Kept Street";
    private const int Stopped = 2;
    private static readonly TimeSpan StatedTime = TimeSpan.FromMinutes(70);
    private static readonly string[] Personal = [Key, EndOfLongKey, Address, Event];

    /// <param name="returnsEarly">Whether the stopped node returns before the stated time, or must copy a snapshot.</param>
    /// <param name="isOneCall">
    /// Whether the grain calls <c>EraseGrainAsync</c>, or takes the two steps with <c>PurgeGrainAsync</c>.
    /// </param>
    [Theory]
    [InlineData(true, true)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(false, false)]
    public async Task Recipe_OneNodeIsDown_ErasesValuesAndKeysFromAllFiles(bool returnsEarly, bool isOneCall)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(StreamApplication.Provider).UseDoozerReminderService()
                .Services.Configure<DoozerGrainStorageOptions>("Default", storage => storage.Compress = false),
            Configure = options => options.OnDisk = true,
        };
        await application.StartAsync(nodes: 3);
        var cluster = application.Cluster;

        // A node retains its log for two real minutes after a joining peer has copied its snapshot, unless it restarts.
        for (var index = 0; index <= Stopped; index++)
        {
            await cluster.StopNodeAsync(index);
            await cluster.StartNodeAsync(index);
        }

        var directories = cluster.Nodes.Select(node => cluster.GetService<NodeIdentity>(node.Index).Directory!.Path).ToList();
        IErasedCustomer[] customers = [Customer(Key), Customer(new string('k', 300) + EndOfLongKey)];
        await Task.WhenAll(customers.Select(customer => customer.RegisterAsync(Address)));
        if (isOneCall)
        {
            await Task.WhenAll(customers.Select(customer => customer.SubscribeAndScheduleAsync(Event)));
        }

        await Customer("bob").RegisterAsync(KeptAddress);
        await application.StreamOf(Key).OnNextAsync(new(0) { Body = Encoding.UTF8.GetBytes(Event) });
        await application.Inbox.ExpectAsync(Key, 0);
        await application.UntilFilesAsync(queued: 0);
        await Wait.UntilAsync(
            () => directories.TrueForAll(directory => Personal.All(text => Has(directory, text))), "all nodes have the customer");
        await Assert.ThrowsAsync<InvalidOperationException>(Customer("bob").PurgeAsync);

        await cluster.StopNodeAsync(Stopped);
        if (isOneCall)
        {
            await Task.WhenAll(customers.Select(customer => customer.EraseAsync()));
        }
        else
        {
            await Task.WhenAll(customers.Select(customer => customer.EraseInStepsAsync()));
            await ErasedCustomer.PurgeEventsAsync(cluster.Client);
        }

        if (returnsEarly)
        {
            await cluster.StartNodeAsync(Stopped);
        }

        await Task.WhenAll(cluster.Nodes.Select(node => node.Store.ReadAsync(DoozerRead.Linearizable, default)));
        await cluster.DefaultStore.AdvanceTimeAsync(StatedTime);
        await UntilErasedAsync(directories[..Stopped]);
        if (!returnsEarly)
        {
            await cluster.StartNodeAsync(Stopped);
        }

        await UntilErasedAsync(directories);

        // Nothing that expires later may bring the key back, and the other customers are still served.
        await cluster.DefaultStore.AdvanceTimeAsync(StatedTime);
        await application.StreamOf("bob").OnNextAsync(new(1));
        await application.Inbox.ExpectAsync("bob", 1);
        Assert.DoesNotContain(directories, HasCustomer);
        Assert.All(directories, directory => Assert.True(Has(directory, KeptAddress)));

        IErasedCustomer Customer(string key) => cluster.ClusterClient.GetGrain<IErasedCustomer>(key);
    }

    private static Task<TimeSpan> UntilErasedAsync(List<string> directories) =>
        Wait.UntilAsync(() => !directories.Exists(HasCustomer), $"{directories.Count} nodes have erased the customer");

    private static bool HasCustomer(string directory) => Personal.Any(text => Has(directory, text));

    private static bool Has(string directory, string text) => DataFiles.Find(directory, text).Count > 0;
}
