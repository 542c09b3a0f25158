using Microsoft.Extensions.Hosting;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>The code of the migration guide and of its reference.</summary>
internal static class Snippets
{
    public static async Task IdentifyAsync(IHostApplicationBuilder builder, string[] args)
    {
        if (await builder.MoveToDoozerAsync(args, move =>
        {
            move.Identify = record => record.AsOneOf("cart", "007", "cafe") ?? record.AsNumber("cart");
            move.SkippedStorages.Add("documents");
        }))
        {
            return;
        }
    }

    public static async Task CopyAsync(Action<ISiloBuilder> addOldProviders, StateKeys keys, string uri)
    {
        var old = new CopySide("blue", addOldProviders);
        old.Keys["Default"] = old.Keys["PubSubStore"] = keys;
        var copy = new ProviderCopy("shop", source: old, target: CopySide.Embedded(uri));
        Console.WriteLine(await copy.RehearseAsync());
    }
}
