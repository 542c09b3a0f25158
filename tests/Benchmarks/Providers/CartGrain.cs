using Orleans.Placement;
using Shop;

namespace Orleans.Doozer.Benchmarks.Providers;

internal interface ICartGrain : IGrainWithIntegerKey
{
    Task WriteAsync();
}

/// <summary>A grain whose state is a shopping cart of 20 lines.</summary>
[PreferLocalPlacement]
internal sealed class CartGrain : Grain<Cart>, ICartGrain
{
    public Task WriteAsync()
    {
        State.Lines ??= Cart.CreateLines(20, Random.Shared);
        State.Writes++;
        return WriteStateAsync();
    }
}
