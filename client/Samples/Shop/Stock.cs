using Orleans.Doozer;

namespace Shop;

/// <summary>The stock count of each item, in files that all shop instances update.</summary>
internal static class Stock
{
    private const string Directory = "/shop/stock";

    /// <summary>Sells one piece, if there is one.</summary>
    public static async Task<IResult> SellAsync(IDoozer doozer, string item)
    {
        var path = $"{Directory}/{item}";
        while (await doozer.GetAsync<int>(path) is { Value: > 0 } left)
        {
            try
            {
                await doozer.SetAsync(path, left.Value - 1, left.Revision);    // compare-and-set
                return Results.Ok("sold");
            }
            catch (DoozerRevisionMismatchException)
            {
                // Another instance wrote first; read again.
            }
        }

        return Results.Conflict("sold out");
    }

    /// <summary>Renames an item atomically: both files change, or neither does.</summary>
    public static async Task<IResult> RenameAsync(IDoozer doozer, string item, string name)
    {
        var (from, to) = ($"{Directory}/{item}", $"{Directory}/{name}");
        if (await doozer.GetAsync(from) is not { } stock)
        {
            return Results.NotFound();
        }

        var result = await doozer.If(from).IsAt(stock.Revision).If(to).IsMissing()
            .Set(to, stock.Value).Delete(from).CommitAsync();
        return result.Succeeded ? Results.Ok() : Results.Conflict("one of the items changed; try again");
    }
}

/// <summary>Logs the sold-out items at startup and after each change.</summary>
internal sealed class StockWatch(IDoozer doozer, ILogger<StockWatch> log) : BackgroundService
{
    protected override async Task ExecuteAsync(CancellationToken stopping)
    {
        await foreach (var stock in doozer.FollowAsync("/shop/stock/*", stopping))
        {
            log.SoldOut(string.Join(", ", stock.Files.Values.Where(file => file.Text == "0").Select(file => file.Path)));
        }
    }
}
