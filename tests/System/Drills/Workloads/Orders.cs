using System.Globalization;

namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>Places orders at every silo. Their numbers are sequential, so a second store or a lost order repeats one.</summary>
internal sealed class Orders : Workload
{
    /// <summary>The time within which a silo must stop, or accept orders.</summary>
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(45);

    private static readonly HttpClient Http = new() { Timeout = TimeSpan.FromSeconds(5) };
    private readonly Lock _lock = new();
    private Func<Task> _end = null!;
    private long _highest;
    private long _orders;

    /// <summary>Makes every silo serve the <see cref="OrderRoutes"/>.</summary>
    public static void OpenRoutes(DrillCluster cluster) =>
        cluster.Silos.ForEach(silo => silo.Plan = silo.Plan with { HttpPort = TestPorts.Take() });

    public static Uri AddressOf(Member silo, string route) => new($"http://{silo.Plan.Host}:{silo.Plan.HttpPort}{route}");

    /// <summary>Returns the body of a successful response, or null if the silo is stopped or has no quorum.</summary>
    public static async Task<string?> TryPostAsync(HttpClient http, Uri address, CancellationToken stop)
    {
        try
        {
            using var response = await http.PostAsync(address, null, stop);
            return response.IsSuccessStatusCode ? await response.Content.ReadAsStringAsync(stop) : null;
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    public override Task StartAsync()
    {
        _end = Run.RunInBackground(stop => Task.WhenAll(Cluster.Silos.Select(async silo =>
        {
            while (true)
            {
                await Task.Delay(await TryOrderAsync(silo, stop) ? 0 : 100, stop);
            }
        })));
        return CheckRoundAsync();
    }

    public override Task CheckRoundAsync()
    {
        var before = Interlocked.Read(ref _orders);
        return Run.UntilAsync(() => Interlocked.Read(ref _orders) > before + 20, "the orders resume", Limit);
    }

    public override async Task<string> FinishAsync()
    {
        await _end();
        return $"{_orders} orders, the last with number {_highest}";
    }

    /// <summary>Places an order, and returns whether it was acknowledged.</summary>
    public async Task<bool> TryOrderAsync(Member silo, CancellationToken stop)
    {
        var before = Interlocked.Read(ref _highest);
        if (await TryPostAsync(Http, AddressOf(silo, "/orders/books"), stop) is not { } body)
        {
            return false;
        }

        var number = long.Parse(body, CultureInfo.InvariantCulture);
        Require.That(number > before, $"{silo} gave number {number}, although {before} had been given before it was asked");
        lock (_lock)
        {
            _orders++;
            _highest = Math.Max(_highest, number);
        }

        return true;
    }

    protected override bool Prepare()
    {
        OpenRoutes(Cluster);
        return true;
    }
}
