using Orleans.Doozer;

namespace Shop;

/// <summary>An import that only one process at a time may run.</summary>
internal static class Import
{
    public static async Task<IResult> RunAsync(IDoozer doozer, ushort? suppliers, CancellationToken stopping)
    {
        await using var held = await doozer.TryAcquireLockAsync("shop/import", TimeSpan.Zero, stopping);
        if (held is null)
        {
            return Results.Conflict("another shop is importing");
        }

        await ReadSuppliersAsync(suppliers ?? 1, held.Lost);    // canceled if the lock is lost
        return Results.Ok("imported");
    }

    private static Task ReadSuppliersAsync(int count, CancellationToken lost) => Task.Delay(TimeSpan.FromSeconds(count), lost);
}
