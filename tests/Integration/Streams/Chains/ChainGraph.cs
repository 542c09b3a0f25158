namespace Orleans.Doozer.Streaming.Tests;

/// <summary>The shape of a publication.</summary>
/// <param name="Stage">The stage whose subscribers get it.</param>
/// <param name="Bytes">The size of each event.</param>
/// <param name="Events">The number of its events.</param>
/// <param name="IsNamed">Whether a handler's publication is a named timeout whenever it is scheduled.</param>
internal sealed record Shape(int Stage, int Bytes, int Events = 1, bool IsNamed = false);

/// <summary>A class of subscribers.</summary>
/// <param name="Name">The name of the class.</param>
/// <param name="IsOnce">Whether it applies events with a mark, instead of a plain handler.</param>
/// <param name="IsHot">Whether one grain gets all streams of its stage.</param>
/// <param name="Slowness">The mean number of steps of its handler.</param>
/// <param name="Outputs">What it publishes for each event.</param>
internal sealed record Role(string Name, bool IsOnce, bool IsHot, int Slowness, Shape[] Outputs)
{
    public string StatePath => $"/grain/shop/Default/{Name}/state";
}

/// <summary>Stages of streams, whose subscribers publish to later stages.</summary>
internal sealed class ChainGraph
{
    private const int MarkBytes = 100;
    private const int ListBytes = 200;
    private const int PathBytes = 46;
    private const int PointerBytes = 160;

    private ChainGraph(Random random, bool hasPlainRelays)
    {
        var stages = random.Next(2, 5);
        var bytes = random.Next(400, 1500);
        Keys = random.GetItems([1, 4, 1000], stages);
        var sources = random.Next(3) == 0 ? stages : 1;
        Sources = [.. Enumerable.Range(0, sources).Select(stage => new Shape(stage, bytes, random.Next(1, 3)))];
        Roles = [.. Enumerable.Range(0, stages).Select(CreateAll)];

        Role[] CreateAll(int stage) => [.. Enumerable.Range(0, random.Next(1, 4)).Select(number => Create(stage, number))];

        Role Create(int stage, int number)
        {
            var count = stage + 1 < stages ? random.Next(3) : 0;
            Shape[] outputs =
                [.. Enumerable.Range(0, count).Select(_ => new Shape(random.Next(stage + 1, stages), random.Next(400, 1500)))];
            var isOnce = random.Next(4) > 0 || (count > 0 && !hasPlainRelays);
            if (isOnce && count > 0 && random.Next(3) == 0)
            {
                outputs[0] = outputs[0] with { IsNamed = true };
            }

            return new($"s{stage}r{number}", isOnce, random.Next(3) == 0, random.GetItems([0, 1, 6], 1)[0], outputs);
        }
    }

    /// <summary>Gets the number of streams of each stage.</summary>
    public int[] Keys { get; }

    public Shape[] Sources { get; }

    /// <summary>Gets the subscribers of each stage.</summary>
    public Role[][] Roles { get; }

    /// <summary>Draws a graph whose largest growth lies in a range.</summary>
    /// <param name="random">The source of randomness.</param>
    /// <param name="least">The lower end of the range.</param>
    /// <param name="most">The upper end.</param>
    /// <param name="hasPlainRelays">Whether plain handlers may publish. They repeat their events, and so grow, after a
    /// fault.</param>
    public static ChainGraph Draw(Random random, double least, double most, bool hasPlainRelays)
    {
        while (true)
        {
            var graph = new ChainGraph(random, hasPlainRelays);
            var shapes = graph.Sources.Concat(graph.Roles.SelectMany(roles => roles).SelectMany(role => role.Outputs));
            var growth = shapes.Max(shape => Math.Max(graph.GrowthOf(shape, 0), graph.GrowthOf(shape, TokenLimits.FileBytes)));
            if (growth > least && growth <= most)
            {
                return graph;
            }
        }
    }

    private static double CostOf(Shape shape, int overhead) => overhead + PathBytes + (shape.Events * shape.Bytes);

    private double GrowthOf(Shape shape, int overhead) => FootprintOf(shape, overhead) / CostOf(shape, overhead);

    private double FootprintOf(Shape shape, int overhead)
    {
        var roles = Roles[shape.Stage];
        var marks = ListBytes + overhead + (roles.Count(role => role.IsOnce) * (MarkBytes + overhead));
        var descendants = shape.Events * roles.SelectMany(role => role.Outputs).Sum(output => FootprintOf(output, overhead));
        var pointer = shape.IsNamed ? PointerBytes + overhead : 0;
        return CostOf(shape, overhead) + pointer + marks + descendants;
    }
}
