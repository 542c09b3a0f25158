using System.Globalization;

namespace Orleans.Doozer.SystemTests.Kubernetes;

/// <summary>Places orders through the ready pods. A shop numbers its orders, so a lost one makes a number repeat.</summary>
internal sealed class ShopLoad(Kubelet kubelet) : IDisposable
{
    private const int Shops = 6;
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(250);
    private readonly HttpClient _http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(10) };
    private readonly long[] _highest = new long[Shops];
    private int _acknowledged;
    private int _failed;

    /// <summary>Places orders until canceled, and fails as soon as one shop has lost an order.</summary>
    public Task RunAsync(CancellationToken stop) =>
        Task.WhenAny(Enumerable.Range(0, Shops).Select(shop => OrderAsync(shop, stop))).Unwrap();

    /// <summary>Waits until each shop has acknowledged an order that was sent after this call.</summary>
    public async Task WaitForOrdersAsync(CancellationToken stop)
    {
        // The first acknowledgment may belong to an earlier order.
        for (var round = 0; round < 2; round++)
        {
            var before = _highest.ToArray();
            await Wait.UntilAsync(
                () => Task.FromResult(_highest.Zip(before).All(shop => shop.First > shop.Second)),
                "every shop accepts orders", TimeSpan.FromMinutes(3), stop);
        }
    }

    public override string ToString() => $"{_acknowledged} orders acknowledged, {_failed} failed";

    public void Dispose() => _http.Dispose();

    private async Task OrderAsync(int shop, CancellationToken stop)
    {
        using var timer = new PeriodicTimer(Interval);
        for (var turn = shop; await timer.WaitForNextTickAsync(stop); turn++)
        {
            var ready = kubelet.Pods.Where(pod => pod.IsReady).ToList();
            if (ready.Count == 0)
            {
                continue;
            }

            if (await TryOrderAsync(ready[turn % ready.Count], shop, stop) is not { } number)
            {
                Interlocked.Increment(ref _failed);
                continue;
            }

            Assert.True(number > _highest[shop], $"shop {shop} returned order {number} after order {_highest[shop]}");
            _highest[shop] = number;
            Interlocked.Increment(ref _acknowledged);
        }
    }

    private async Task<long?> TryOrderAsync(RunningPod pod, int shop, CancellationToken stop)
    {
        try
        {
            using var response = await _http.PostAsync(new Uri($"http://{pod.Sandbox.Address}:8080/orders/{shop}"), null, stop);
            var text = await response.EnsureSuccessStatusCode().Content.ReadAsStringAsync(stop);
            return long.Parse(text, CultureInfo.InvariantCulture);
        }
        catch (Exception exception) when (exception is HttpRequestException or OperationCanceledException)
        {
            // A call can fail while its silo stops. The caller counts it.
            return null;
        }
    }
}
