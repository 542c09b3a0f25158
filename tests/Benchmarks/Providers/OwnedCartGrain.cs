using Orleans.Placement;
using Shop;

namespace Orleans.Doozer.Benchmarks.Providers;

internal interface IOwnedCartGrain : IGrainWithIntegerKey
{
    Task WriteAsync();
}

internal sealed record CartRow(long Id, string Email, int Writes);

/// <summary>A grain whose cart of 20 lines has a view and a unique key. One write in 100 changes the key's value.</summary>
[PreferLocalPlacement]
internal sealed class OwnedCartGrain : Grain<OwnedCart>, IOwnedCartGrain
{
    private const int WritesPerAddress = 100;

    public static void AddViewAndKey(ISiloBuilder silo) => silo
        .AddStateView<OwnedCartGrain, OwnedCart, CartRow>(
            (id, cart) => new(id.GetIntegerKey(), cart.Email!, cart.Writes), row => row.Email)
        .AddUniqueKey<OwnedCartGrain, OwnedCart>("email", cart => cart.Email);

    public Task WriteAsync()
    {
        State.Lines ??= Cart.CreateLines(20, Random.Shared);
        State.Writes++;
        if (State.Email is null || Random.Shared.Next(WritesPerAddress) == 0)
        {
            State.Email = $"{this.GetPrimaryKeyLong()}.{State.Writes}@example.com";
        }

        return WriteStateAsync();
    }
}
