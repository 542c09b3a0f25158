using Orleans.Placement;
using Shop;

namespace Orleans.Doozer.Benchmarks.Providers;

internal interface ICartGrain : IGrainWithIntegerKey
{
    Task WriteAsync();

    Task WriteAndDeactivateAsync();

    /// <summary>Fails unless this call has activated the grain and read its cart. The grain then deactivates.</summary>
    Task RequireLoadedAsync();
}

/// <summary>A grain whose state is a shopping cart of 20 lines.</summary>
[PreferLocalPlacement]
internal sealed class CartGrain : Grain<Cart>, ICartGrain
{
    private bool _wasCalled;

    public Task WriteAsync()
    {
        State.Lines ??= Cart.CreateLines(20, Random.Shared);
        State.Writes++;
        return WriteStateAsync();
    }

    public Task WriteAndDeactivateAsync()
    {
        _wasCalled = true;
        DeactivateOnIdle();
        return WriteAsync();
    }

    public Task RequireLoadedAsync()
    {
        if (_wasCalled || State.Lines is null)
        {
            throw new InvalidOperationException("a grain did not load its cart");
        }

        _wasCalled = true;
        DeactivateOnIdle();
        return Task.CompletedTask;
    }
}
