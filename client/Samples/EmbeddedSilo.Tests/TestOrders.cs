using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;

namespace Orders.Tests;

public sealed class TestOrders(int port) : WebApplicationFactory<Program>
{
    public DirectoryInfo Data { get; } = Directory.CreateTempSubdirectory("orders-");

    protected override void ConfigureWebHost(IWebHostBuilder builder) => builder
        .UseSetting("Orleans:Doozer:Address", $"127.0.0.1:{port}")
        .UseSetting("Orleans:Doozer:Peers", $"127.0.0.1:{port}")
        .UseSetting("Orleans:Doozer:DataDirectory", Data.FullName);
}
