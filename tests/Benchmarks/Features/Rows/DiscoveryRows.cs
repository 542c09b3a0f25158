using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;
using static Orleans.Doozer.Benchmarks.Features.Interfaces;
using static Orleans.Doozer.Benchmarks.Features.Trial;

namespace Orleans.Doozer.Benchmarks.Features.Rows;

/// <summary>The rows of service discovery. The size is the number of instances, whose addresses are never called.</summary>
internal static class DiscoveryRows
{
    private const int Instances = 200;
    private const int InstancesPerService = 10;

    public static Row[] All { get; } =
    [
        Row.Of("discovery: announce", Client, 20, async t =>
        {
            var from = await t.Doozer.RevisionAsync();
            await t.StartHostAsync(services => Array.ForEach(t.Keys, key => services.AnnounceDoozerEndpoint(key, AddressOf(0))));
            await t.Doozer.WatchAsync("/service/**", from.Next).Take(t.Size).CountAsync();
        }),
        Row.Of("discovery: first lookups", Client, Instances, StartAsync, ResolveAllAsync),
        Row.Of("discovery: changes of another service", Client, Instances, StartAndResolveAsync, (t, resolver) =>
            RepeatAsync(t.Size / InstancesPerService, 1, i => MoveAsync(t, resolver, AddressOf(i + 1)))),
    ];

    private static Uri AddressOf(int instance) => new($"http://127.0.0.1:{instance + 1}");

    private static string ServiceOf(Trial trial, int instance) => $"{trial.Name}-{instance / InstancesPerService}";

    private static async Task<ServiceEndpointResolver> StartAsync(Trial trial)
    {
        await trial.FillAsync(i => $"/service/{ServiceOf(trial, i)}/{trial.Keys[i]}", i => $"{AddressOf(i)}");
        await trial.Doozer.SetAsync($"/service/{trial.Name}/moving", $"{AddressOf(0)}", Revision.Clobber);
        var services = await trial.StartHostAsync(services => services.AddServiceDiscoveryCore().AddDoozerEndpoints());
        return services.GetRequiredService<ServiceEndpointResolver>();
    }

    private static async Task<ServiceEndpointResolver> StartAndResolveAsync(Trial trial)
    {
        var resolver = await StartAsync(trial);
        await ResolveAllAsync(trial, resolver);
        return resolver;
    }

    private static Task ResolveAllAsync(Trial trial, ServiceEndpointResolver resolver) => trial.InTurnAsync(async i =>
    {
        var service = await resolver.GetEndpointsAsync($"http://{ServiceOf(trial, i)}", default);
        Require(service.Endpoints.Count, InstancesPerService);
    });

    /// <summary>Changes the address of a service's only instance, and waits until the resolver returns it.</summary>
    private static async Task MoveAsync(Trial trial, ServiceEndpointResolver resolver, Uri address)
    {
        var before = await resolver.GetEndpointsAsync($"http://{trial.Name}", default);
        await trial.Doozer.SetAsync($"/service/{trial.Name}/moving", $"{address}", Revision.Clobber);
        while (await resolver.GetEndpointsAsync($"http://{trial.Name}", default) == before)
        {
            await Task.Delay(1);
        }
    }
}
