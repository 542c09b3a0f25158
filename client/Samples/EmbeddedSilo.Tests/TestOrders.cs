using System.Net.NetworkInformation;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

namespace Orders.Tests;

public sealed class TestOrders : WebApplicationFactory<Program>
{
    // A silo also listens at these distances above its port.
    private static readonly int[] Offsets = [0, 5_000, 10_000, 15_000, 20_000];
    private static int _next = Random.Shared.Next(1_800);

    public DirectoryInfo Data { get; } = Directory.CreateTempSubdirectory("orders-");

    // This runs once for each host, including those of WithWebHostBuilder.
    protected override void ConfigureWebHost(IWebHostBuilder builder)
    {
        var port = TakePort();
        builder.UseSetting("Orleans:Doozer:Address", $"127.0.0.1:{port}")
            .UseSetting("Orleans:Doozer:Peers", $"127.0.0.1:{port}")
            .UseSetting("Orleans:Doozer:DataDirectory", Path.Combine(Data.FullName, $"{port}"));
    }

    private static int TakePort()
    {
        var used = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners();
        return Enumerable.Range(0, 1_800)
            .Select(_ => 8_200 + (Interlocked.Increment(ref _next) % 1_800))
            .First(port => !used.Any(listener => Offsets.Contains(listener.Port - port)));
    }
}
