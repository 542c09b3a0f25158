using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.Streaming.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Views.Tests;

public sealed record BoxRow(string Id, string? Text, int Value);

/// <summary>The calls that tests make on a silo whose grains have a <see cref="Box"/>, a view and a unique text.</summary>
internal static class ViewApplication
{
    public const int Omitted = -1;

    public static ISiloBuilder AddViews<TGrain>(this ISiloBuilder silo)
    {
        silo.Services.AddHealthChecks().AddDoozerViews();
        return silo.AddUniqueKey<TGrain, Box>("text", box => box.Text).AddStateView<TGrain, Box, BoxRow>(
            (id, box) => box.Value == Omitted ? null : new($"{id.Key}", box.Text, box.Value), row => row.Text);
    }

    /// <summary>Starts the only silo of an application that uses a separate cluster.</summary>
    public static Task<IHost> StartAsync(IDoozer doozer, Action<ISiloBuilder>? configure = null) =>
        Providers.Tests.Application.StartSiloAsync(doozer, "shop", silo =>
        {
            silo.UseDevelopmentClustering(options => options.Configure<IOptions<EndpointOptions>>(
                (membership, own) => membership.PrimarySiloEndpoint = new(own.Value.AdvertisedIPAddress, own.Value.SiloPort)));
            (configure ?? (each => each.AddDoozerGrainStorageAsDefault().AddViews<NamedStateGrain>()))(silo);
        });

    public static StateView<BoxRow> View(this IServiceProvider silo) => silo.GetRequiredService<StateView<BoxRow>>();

    public static async Task<string[]> IdsAsync(this IServiceProvider silo) =>
        [.. (await silo.View().QueryAsync()).Select(row => row.Id)];

    public static async Task<HealthReportEntry> CheckAsync(this IServiceProvider silo) =>
        (await silo.GetRequiredService<HealthCheckService>().CheckHealthAsync(check => check.Name == "doozer-views"))
        .Entries.Single().Value;

    /// <summary>Reads and writes a state as a new activation would, or clears it for null.</summary>
    public static async Task WriteAsync(this IServiceProvider silo, string key, Box? box, string type = "namedstate")
    {
        var storage = silo.GetRequiredService<IGrainStorage>();
        var grain = GrainId.Create(type, key);
        var state = new GrainState<Box>(new());
        await storage.ReadStateAsync("state", grain, state);
        state.State = box ?? new();
        await (box is null ? storage.ClearStateAsync("state", grain, state) : storage.WriteStateAsync("state", grain, state));
    }

    public static Task WriteAsync(this IServiceProvider silo, string key, string text, int value = 0) =>
        silo.WriteAsync(key, new Box { Text = text, Value = value });

    public static string PathOf(this IServiceProvider silo, string key) =>
        ((DoozerGrainStorage)silo.GetRequiredService<IGrainStorage>()).PathOf(GrainId.Create("namedstate", key), "state");
}
