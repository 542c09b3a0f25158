using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.SystemTests.Capacity;

/// <summary>An embedded storage silo whose <see cref="DoozerOptions"/> come from the configuration section <c>Store</c>.</summary>
internal static class CapacitySilo
{
    public const string Command = "capacity-silo";

    public static HostApplicationBuilder CreateBuilder(string[] arguments)
    {
        var builder = Host.CreateApplicationBuilder(arguments);
        builder.Logging.AddConsole(console => console.LogToStandardErrorThreshold = LogLevel.Trace);
        builder.Logging.AddDrillConsole();
        builder.Logging.SetMinimumLevel(LogLevel.Warning).AddFilter("Orleans.Doozer", LogLevel.Information);
        return builder.UseOrleans(silo => silo.UseEmbeddedDoozer()
            .Configure<DoozerOptions>(store => builder.Configuration.Bind("Store", store)));
    }

    public static async Task<int> RunAsync(string[] arguments)
    {
        using var host = CreateBuilder(arguments).Build();
        await host.StartAsync();

        // DoozerdProcess waits for these words.
        await Console.Error.WriteLineAsync("the silo serves on its client port");
        await host.WaitForShutdownAsync();
        return Environment.ExitCode;
    }
}
