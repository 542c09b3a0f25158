using System.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Doozer.Benchmarks.Providers;
using Orleans.Storage;

namespace Orleans.Doozer.Benchmarks.Views;

/// <summary>Three embedded silos with default settings, each of which has the view and the unique key.</summary>
internal sealed class EmbeddedOrders(string directory) : IOrderStore
{
    private readonly ProviderSilos _silos = new(ProviderSystem.Embedded, directory, StateForm.Default)
    {
        Configure = silo => AddView(silo).AddUniqueKey<AccountGrain, Order>("email", account => account.Email),
    };

    private StateView<OrderRow>[] _views = [];

    public string Name => "Embedded";

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await _silos.StartAsync(cancellationToken);
        var services = Enumerable.Range(0, ProviderSilos.Count).Select(_silos.ServicesOf);
        _views = [.. services.Select(silo => silo.GetRequiredService<StateView<OrderRow>>())];
    }

    // The storage is called directly, so that the orders have no activations, as after a restart.
    public Task FillAsync(int first, int count) => Parallel.ForAsync(
        first, first + count, new ParallelOptions { MaxDegreeOfParallelism = 200 }, async (order, _) =>
        {
            var state = new GrainState<Order>(new() { Customer = IOrderStore.CustomerOf(order) });
            await _silos.ServicesOf(order).GetRequiredService<IGrainStorage>()
                .WriteStateAsync("state", GrainOf<IOrderGrain>(order).GetGrainId(), state);
        });

    public async Task<int> CountOrdersAsync(int customer) =>
        (await _views[customer % _views.Length].FindAsync(IOrderStore.CustomerOf(customer * IOrderStore.OrdersPerCustomer))).Count;

    public Task UpdateAsync(int order, int status) => GrainOf<IOrderGrain>(order).SaveAsync(IOrderStore.CustomerOf(order), status);

    public Task SaveAccountAsync(long account, string email) => GrainOf<IAccountGrain>(account).SaveAsync(email);

    /// <summary>Loads the view in a further host, and returns the time, and the growth of the live heap in bytes.</summary>
    public async Task<(TimeSpan Time, long Bytes)> MeasureLoadAsync(int rows)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddSingleton(_silos.ServicesOf(0).GetRequiredService<IDoozer>());
        builder.UseOrleans(silo => AddView(silo.UseLocalhostClustering(serviceId: "default").AddDoozerGrainStorageAsDefault()));
        using var host = builder.Build();
        var view = host.Services.GetRequiredService<StateView<OrderRow>>();
        var before = GC.GetTotalMemory(forceFullCollection: true);
        var clock = Stopwatch.StartNew();
        await view.FindAsync("");
        var time = clock.Elapsed;
        var bytes = GC.GetTotalMemory(forceFullCollection: true) - before;
        var found = (await view.QueryAsync()).Count;
        return found == rows ? (time, bytes) : throw new InvalidOperationException($"the view has {found} of {rows} rows");
    }

    private static ISiloBuilder AddView(ISiloBuilder silo) => silo.AddStateView<OrderGrain, Order, OrderRow>(
        (id, order) => new(id.GetIntegerKey(), order.Customer!, order.Status), row => row.Customer);

    private TGrain GrainOf<TGrain>(long number)
        where TGrain : IGrainWithIntegerKey =>
        _silos.ServicesOf((int)(number % ProviderSilos.Count)).GetRequiredService<IGrainFactory>().GetGrain<TGrain>(number);
}
