using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Orleans.Configuration;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.TestingHost;

/// <summary>Adapts a silo to a process that runs many of them.</summary>
internal static class TestSilo
{
    // Orleans allocates its caches for a million entries up front, and they outlive a disposed silo by about a minute.
    private const int DirectoryCacheEntries = 10_000;

    /// <summary>Configures a silo before <c>AddDoozer</c>. A test's own settings take precedence.</summary>
    public static void Configure(ISiloBuilder silo)
    {
        silo.Configure<GrainDirectoryOptions>(directory =>
        {
            if (directory.CacheSize == GrainDirectoryOptions.DEFAULT_CACHE_SIZE)
            {
                directory.CacheSize = DirectoryCacheEntries;
            }
        });

        // A node's fatal error must not change the exit code of the test process.
        silo.Services.TryAddSingleton(
            provider => new NodeFault(() => provider.GetService<IHostApplicationLifetime>()?.StopApplication()));
    }
}
