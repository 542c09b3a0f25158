namespace Orleans.Doozer.SystemTests;

/// <summary>A 30-second demonstration with three nodes and three processes of an application that uses them.</summary>
internal sealed class Demo(TextWriter output, CancellationToken stop)
{
    private readonly List<ShopProcess> _shops = [];

    public static async Task RunAsync(TextWriter output, CancellationToken stop)
    {
        var web = TestPorts.Take();
        output.WriteLine("Three nodes start. They keep the data together.");
        await using var cluster = await DoozerdCluster.StartAsync(ClusterPlan.OnLoopback(3) with { Web = web });
        output.WriteLine($"  Look at them while this runs: http://127.0.0.1:{web}");
        var demo = new Demo(output, stop);
        try
        {
            await demo.RunAsync(cluster);
        }
        finally
        {
            demo._shops.ForEach(shop => shop.Dispose());
        }
    }

    private async Task RunAsync(DoozerdCluster cluster)
    {
        Print("Three shops start. They are one application, client/Samples/Shop, and share nothing but the cluster.");
        _shops.AddRange(Enumerable.Range(0, 3).Select(_ => new ShopProcess(cluster.Uri)));
        await Task.WhenAll(_shops.Select(shop => shop.WaitAsync(stop)));

        Print("Configuration: somebody sets a price, and every shop has it.");
        await ChangePriceAsync(cluster, "9.90");

        Print("Discovery: shop 1 asks http://shop, whichever that is, for the price.");
        Tell($"it hears {await _shops[0].GetAsync("price/elsewhere", stop)}");

        Print("Files: one book is left, and shops 1 and 2 sell it at the same time. One does.");
        await RunAsync(cluster, "set", "/shop/stock/book", "-1", "1");
        var sales = await Task.WhenAll(_shops.Take(2).Select(shop => shop.PostAsync("sell/book", stop)));
        Tell($"shop 1: {sales[0]}; shop 2: {sales[1]}");

        Print("Locks: shops 1 and 2 want to import at the same time. One may.");
        var imports = await Task.WhenAll(_shops.Take(2).Select(shop => shop.PostAsync("shop/import", stop)));
        Tell($"shop 1: {imports[0]}; shop 2: {imports[1]}");

        Print("Jobs: one shop writes the nightly report at two. You want it now. The shop that begins is killed with kill -9 in the middle of it.");
        await RunAsync(cluster, "jobs", "run", "shop/report");
        var writer = await FindWriterAsync("one shop");
        _shops[writer].Kill();
        var next = await FindWriterAsync("another shop", writer);
        Tell($"shop {writer + 1} began; shop {next + 1} writes it now, since the dead one's lease has ended, after 10 s at most");

        Print("The node that leads the cluster is killed with kill -9 too. The others go on.");
        await cluster.Nodes[cluster.FindLeader()].KillAsync();
        await ChangePriceAsync(cluster, "7.50");
        Print("Done. The nodes and shops are stopped, and their data is removed.");
    }

    private async Task ChangePriceAsync(DoozerdCluster cluster, string price)
    {
        await RunAsync(cluster, "set", "/config/shop/Price", "-1", price);
        foreach (var shop in _shops.Where(shop => shop.IsRunning))
        {
            await Wait.UntilAsync(async () => await shop.GetAsync("price", stop) == price, "the shop has the new price", stop: stop);
            Tell($"shop {_shops.IndexOf(shop) + 1}: {price}");
        }
    }

    private async Task RunAsync(DoozerdCluster cluster, params string[] command)
    {
        Tell($"doozer {string.Join(' ', command)}");
        var result = await Programs.RunAsync(Programs.Doozer, command, uri: cluster.Uri);
        if (result.ExitCode != 0)
        {
            throw new InvalidOperationException(result.Error);
        }
    }

    private async Task<int> FindWriterAsync(string who, int except = -1)
    {
        var writer = -1;
        await Wait.UntilAsync(
            () =>
            {
                writer = _shops.FindIndex(shop => shop.Writes && _shops.IndexOf(shop) != except);
                return Task.FromResult(writer >= 0);
            },
            $"{who} writes the nightly report",
            stop: stop);
        return writer;
    }

    private void Print(string text) => output.WriteLine($"\n{text}");

    private void Tell(string text) => output.WriteLine($"  {text}");
}
