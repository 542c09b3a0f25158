using Microsoft.Extensions.DependencyInjection;
using Newspaper;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.TestingHost;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Follows the providers guide from Orleans' in-memory providers to Doozer, and back.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class MigrationTests : IDisposable
{
    private static readonly GrainId Cart = GrainId.Parse("cart/k7");
    private static readonly DateTime Due = new(2100, 1, 1, 0, 0, 0, DateTimeKind.Utc);
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Fact]
    public async Task StateAndReminders_CopiedInAndBack_ArriveUnderTheDocumentedPaths()
    {
        await using var other = await StartAsync(silo => silo.AddMemoryGrainStorageAsDefault().UseInMemoryReminderService());
        await using var doozer = await StartAsync(silo => silo.AddDoozerGrainStorageAsDefault().UseDoozerReminderService());
        await Assert.ThrowsAsync<ArgumentException>(
            () => doozer.GetService<IGrainFactory>(0).GetGrain<IReader>("ann").SubscribeAsync("times"));

        await WriteAndCopyAsync(other, doozer, 1);
        await WriteAndCopyAsync(doozer, other, 2);

        var state = Assert.Single(await doozer.Client.WalkAsync("/grain/**").ToListAsync());
        Assert.EndsWith("/Default/cart%2Fk7/state", state.Path, StringComparison.Ordinal);
        Assert.Single(await doozer.Client.WalkAsync("/reminder/*/*-cart%2Fk7/*").ToListAsync());
    }

    private static Task<DoozerTestCluster> StartAsync(Action<ISiloBuilder> addProviders) =>
        TestCluster.StartAsync(1, options => options.ConfigureSilo = silo =>
        {
            silo.Services.AddDoozerClient(TestCluster.UseLongTimeouts);
            addProviders(silo);
            Migration.DisableGrains(silo, typeof(Shelf).Assembly);
        });

    private static IGrainStorage StorageOf(DoozerTestCluster cluster) =>
        cluster.Node(0).Services.GetRequiredKeyedService<IGrainStorage>("Default");

    private async Task WriteAndCopyAsync(DoozerTestCluster source, DoozerTestCluster target, int value)
    {
        var period = TimeSpan.FromDays(value);
        var written = new GrainState<Shelf>(new());
        await StorageOf(source).ReadStateAsync("state", Cart, written);
        written.State = new() { Issues = value };
        await StorageOf(source).WriteStateAsync("state", Cart, written);
        await source.GetService<IReminderTable>(0)
            .UpsertRow(new() { GrainId = Cart, ReminderName = "expire", StartAt = Due, Period = period });

        var export = new Migration(source.Node(0).Services);
        var import = new Migration(target.Node(0).Services);
        await export.ExportStateAsync<Shelf>(_file, "Default", "state", [Cart, GrainId.Parse("cart/unused")]);
        await import.ImportStateAsync<Shelf>(_file, "Default", "state");
        await export.ExportRemindersAsync(_file);
        await import.ImportRemindersAsync(_file);

        var read = new GrainState<Shelf>(new());
        await StorageOf(target).ReadStateAsync("state", Cart, read);
        Assert.Equal(value, read.State!.Issues);
        var reminder = Assert.Single((await target.GetService<IReminderTable>(0).ReadRows(Cart)).Reminders);
        Assert.Equal(("expire", Due, period), (reminder.ReminderName, reminder.StartAt, reminder.Period));
    }
}
