using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.SystemTests.Documentation.TestingGuide;

/// <summary>The code of docs/guides/testing.md, with its own <c>using</c> directives.</summary>
internal static class Snippets
{
    public static async Task TestWebApplicationAsync()
    {
        await using var cluster = await DoozerTestCluster.StartAsync(nodes: 1);
        await using var app = new WebApplicationFactory<Program>().WithWebHostBuilder(host => host
            .UseSetting("ConnectionStrings:coordination", "")
            .ConfigureAppConfiguration((_, settings) => settings.AddDoozer(cluster.Client, "/config/shop"))
            .ConfigureTestServices(services => services.AddSingleton<IDoozer>(cluster.Client)));
        using var http = app.CreateClient();

        await cluster.Client.SetAsync("/config/shop/Prices/Discount", "50", Revision.Clobber);

        // A change reaches the settings shortly after the write has returned. The timeout fails the test.
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(10));
        while (!(await http.GetStringAsync("/", timeout.Token)).Contains("50%"))
        {
            await Task.Delay(10, timeout.Token);
        }
    }
}
