#pragma warning disable IDE0130 // Orleans' JSON repeats each type's full name, so a long namespace would flatter the compression.

namespace Shop;

/// <summary>A realistic grain state, with random IDs, prices and times.</summary>
[GenerateSerializer]
internal sealed class Cart
{
    [Id(0)]
    public int Writes { get; set; }

    [Id(1)]
    public List<Line>? Lines { get; set; }

    public static List<Line> CreateLines(int count, Random random) =>
    [
        .. Enumerable.Range(0, count).Select(_ => new Line(
            Guid.NewGuid(),
            $"Product {random.Next(100_000)}",
            random.Next(1, 9),
            random.Next(10_000) / 100m,
            DateTime.UtcNow.AddDays(-random.NextDouble()))),
    ];
}

/// <summary>A cart with its owner's unique address.</summary>
[GenerateSerializer]
internal sealed class OwnedCart
{
    [Id(0)]
    public int Writes { get; set; }

    [Id(1)]
    public List<Line>? Lines { get; set; }

    [Id(2)]
    public string? Email { get; set; }
}

[GenerateSerializer]
internal sealed record Line(Guid ProductId, string Name, int Quantity, decimal Price, DateTime AddedAt);
