using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Integration.Tests;
using Orleans.Doozer.Views.Tests;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>Compares each shape after an activation, in a view and as a unique key.</summary>
[Trait(Tier.Name, Tier.Ci)]
[Collection(nameof(ShapeCatalog))]
public sealed class ShapeClusterTests : IsolatedStoreTest
{
    private const int Cases = 3;

    [Fact]
    public async Task Shapes_WrittenByGrains_AreEqualAfterAnActivationInAViewAndAsAKey()
    {
        using var host = await ViewApplication.StartAsync(Store.Client, silo => silo
            .AddDoozerGrainStorageAsDefault()
            .AddStateView<ShapeGrain, ShapeState, ShapeRow>((id, state) => new($"{id.Key}", Description.Of(state)), row => row.Id)
            .AddUniqueKey<ShapeGrain, ShapeState>("content", Description.Of));
        var grains = host.Services.GetRequiredService<IGrainFactory>();
        var view = host.Services.GetRequiredService<StateView<ShapeRow>>();

        await Task.WhenAll(ShapeCatalog.All.Select(async shape =>
        {
            var grain = grains.GetGrain<IShapeGrain>(shape.Name);
            var written = "";
            foreach (var number in Enumerable.Range(0, Cases))
            {
                written = await grain.StoreAsync(shape.Name, number);

                Assert.Equal((written, false), await grain.DescribeAsync());
                Assert.Equal(written, (await view.QueryAsync()).Single(row => row.Id == shape.Name).Content);
            }

            // A few shapes give each instance a random ID, and are then no duplicates.
            if (written == Description.Of(new ShapeState { Shape = shape.Name, Value = shape.Create(new(Cases - 1, grains)) }))
            {
                var rival = grains.GetGrain<IShapeGrain>($"another {shape.Name}");
                await Assert.ThrowsAsync<DuplicateKeyException>(() => rival.StoreAsync(shape.Name, Cases - 1));
            }
        }));
    }

    private sealed record ShapeRow(string Id, string Content);
}
