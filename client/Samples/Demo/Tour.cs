using System.Diagnostics;
using Orleans.Doozer;

namespace Doozer.Demo;

/// <summary>The steps of the demo and their narration.</summary>
internal sealed class Tour(LocalCluster cluster, ShopInstance[] shops, IDoozer doozer, CancellationToken stop)
{
    private const int Size = 3;
    private const string Price = "/config/shop/Price";

    public static async Task RunAsync(string doozerd, bool keepRunning, CancellationToken stop)
    {
        Heading("Starting a cluster of three nodes.");
        var ports = PortBlock.FindFree(Size);
        var directory = Directory.CreateTempSubdirectory("doozer-demo-");
        try
        {
            using var cluster = new LocalCluster(doozerd, ports, directory.FullName);
            using var first = new ShopInstance(1, ports[0].Shop, cluster.ConnectionString, directory.FullName);
            using var second = new ShopInstance(2, ports[1].Shop, cluster.ConnectionString, directory.FullName);
            using var third = new ShopInstance(3, ports[2].Shop, cluster.ConnectionString, directory.FullName);
            await cluster.StartAsync(stop);
            Line($"The web UI is at {cluster.WebUI}");

            await using var doozer = DoozerClient.Connect(cluster.ConnectionString);
            var tour = new Tour(cluster, [first, second, third], doozer, stop);
            await tour.ShowFeaturesAsync();
            await tour.ShowServiceFailoverAsync();
            await tour.ShowLeaderFailoverAsync();
            Heading("The demo is complete. To write such an application, follow docs/tutorial.md.");
            if (keepRunning)
            {
                await tour.KeepRunningAsync();
            }
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    private static void Heading(string text) => Console.WriteLine($"\n{text}");

    private static void Line(string text) => Console.WriteLine($"  {text}");

    private async Task ShowFeaturesAsync()
    {
        Heading("Starting three instances of the sample shop (client/Samples/Shop).");
        await Task.WhenAll(shops.Select(shop => shop.StartAsync(stop)));

        Heading("Live configuration: a change reaches every instance without a restart.");
        await doozer.SetAsync(Price, "9.90", Revision.Clobber, stop);
        await ShowPriceAsync("9.90");

        Heading("Service discovery: shop 1 calls http://shop, which resolves to one of the instances.");
        await ShowDiscoveryAsync();

        Heading("Compare-and-set: two shops try to sell the last book at the same time.");
        await doozer.SetAsync("/shop/stock/book", "1", Revision.Clobber, stop);
        await RaceAsync("sell/book");

        Heading("Distributed lock: two shops start an import at the same time.");
        await RaceAsync("import");
    }

    private async Task ShowServiceFailoverAsync()
    {
        Heading("Leader election: one shop runs a background service, and another takes over when its lease expires.");
        var elected = await FindElectedAsync();
        Line($"{elected.Name} runs the service. Killing it with kill -9.");
        var outage = Stopwatch.StartNew();
        elected.Process.Kill();
        var successor = await FindElectedAsync();
        Line($"{successor.Name} took over after {outage.Elapsed.TotalSeconds:F1} s. The lease lasts 10 s by default.");
    }

    private async Task ShowLeaderFailoverAsync()
    {
        Heading("Fault tolerance: the cluster keeps working with two of its three nodes.");
        var leader = await cluster.FindLeaderAsync(stop);
        Line($"Node {leader + 1} is the cluster's leader. Killing it with kill -9.");
        var outage = Stopwatch.StartNew();
        cluster.Nodes[leader].Kill();
        await doozer.SetAsync(Price, "7.50", Revision.Clobber, stop);
        Line($"The next write succeeded after {outage.ElapsedMilliseconds} ms.");
        await ShowPriceAsync("7.50");
    }

    private async Task KeepRunningAsync()
    {
        Heading("Restarting the killed node and the killed shop.");
        await cluster.StartAsync(stop);
        await shops.Single(shop => !shop.Process.IsStarted).StartAsync(stop);
        Line($"Web UI:  {cluster.WebUI}");
        Line($"Shops:   {string.Join("  ", shops.Select(shop => new Uri(shop.Address, "price")))}");
        Line($"Cluster: {cluster.ConnectionString}");
        Heading("Press Ctrl-C to stop.");
        await Task.Delay(Timeout.Infinite, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Console.WriteLine();
    }

    private async Task ShowPriceAsync(string price)
    {
        Line($"Set {Price} to {price}");
        foreach (var shop in shops.Where(shop => shop.Process.IsStarted))
        {
            await Poll.UntilAsync($"{shop.Name} to show {price}", async () => await shop.GetAsync("price", stop) == price, stop);
            Line($"{shop.Name} shows {price}");
        }
    }

    /// <summary>Polls, because an instance announces itself in the background after it has become healthy.</summary>
    private async Task ShowDiscoveryAsync()
    {
        var price = "";
        await Poll.UntilAsync($"{shops[0].Name} to discover an instance", CallAsync, stop);
        Line($"GET http://shop/price returned {price}");

        async Task<bool> CallAsync()
        {
            price = await shops[0].GetAsync("price/elsewhere", stop);
            return true;
        }
    }

    private async Task RaceAsync(string path)
    {
        var results = await Task.WhenAll(shops.Take(2).Select(async shop => $"{shop.Name}: {await shop.PostAsync(path, stop)}"));
        Array.ForEach(results, Line);
    }

    private async Task<ShopInstance> FindElectedAsync()
    {
        await Poll.UntilAsync("a shop to be elected", () => Task.FromResult(shops.Any(shop => shop.IsElected)), stop);
        return shops.First(shop => shop.IsElected);
    }
}
