using static Orleans.Doozer.Providers.Tests.Shapes.Shape;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>States that differ in how their objects are created and refer to each other.</summary>
internal static class ConstructorShapes
{
    public static Shape[] All =>
    [
        Kept("a positional record", v => new Positional(v.TextOrNull()!, v.Int(), v.TextOrNull(), v.OrZero<DayOfWeek?>(0))),
        Lost("a record with further members", v => new Extended(v.Word()) { IsActive = v.Flag(), Tags = v.Words() }),
        Kept("a record struct", v => new Holder<Point> { Value = new(v.Int(), v.Int()) }),
        Kept("an immutable struct", v => new Holder<Money?> { Value = v.OrZero<Money?>(new(v.Int(), v.TextOrNull())) }),
        Lost("a struct with private state", v => new Holder<List<Counter>> { Value = v.List(() => Counter.Of(v.Int())) }),
        Kept("tuples", v => (v.Int(), v.TextOrNull(), Tuple.Create(v.Int(), v.Item()), KeyValuePair.Create(v.Word(), v.Int()))),
        Kept("a primary constructor", v => new Primary(v.Word(), v.Int())),
        Lost("a constructor that changes its arguments", v => new Normalizing(v.Int(), v.Words(), "") { Note = v.TextOrNull() }),
        Lost("parameters that match nothing", v => new Mismatched(v.Int(), v.Word())),
        Lost("two constructors", v => new Ambiguous(v.Int())),
        Kept("a parameter of a wider type", v => new Widening(v.Words())),
        Kept("polymorphism", v => new Drawing
        {
            Main = new Circle(v.Int()), Parts = [new Circle(v.Int()), new Square { Side = v.Int() }], Any = v.Item(),
            Item = new SpecialItem { IsFragile = v.Flag() },
        }),
        Kept("a derived root", v => (Item)new SpecialItem { Count = v.Int() }),
        Kept("a shared object", v => Share(v.Item())),
        Lost("a shared list and array", v => ShareLists(v.List(v.Item), [v.Int()])),
        Lost("a list that its items share", _ => Enroll([new(), new()])),
        Kept("a cycle", v => Link(new() { Name = v.Word() }, new() { Name = v.Word() })),
        Lost("a cycle through constructors, arrays and immutable lists", v => new Tree(parent: null, v.Int()).Grow(v)),
        Lost("a cycle through a set", v => Befriend(new(v.Word()), new(v.Word()))),
        Lost("an object that a private field shares", v => new Private(v.Item())),
    ];

    internal interface IFigure;

    private static (Item, List<Item>, Dictionary<int, Item>) Share(Item item) => (item, [item], new() { [1] = item });

    private static List<Lists> ShareLists(List<Item> list, int[] array) => [new(list, array), new(list, array), new([], [])];

    private static Peer Enroll(List<Peer> peers)
    {
        peers.ForEach(peer => peer.Peers = peers);
        return peers[0];
    }

    private static Node Link(Node first, Node second)
    {
        first.Next = second;
        second.Next = first;
        return first;
    }

    private static Person Befriend(Person first, Person second)
    {
        first.Friends.Add(second);
        second.Friends.Add(first);
        return first;
    }

    internal sealed record Positional(string Name, int Limit = 5, string? Tier = "free", DayOfWeek? Day = DayOfWeek.Monday);

    internal sealed record Extended(string Name)
    {
        public bool IsActive { get; init; } = true;
        public List<string> Tags { get; init; } = ["new"];
        public Guid Id { get; } = Guid.NewGuid();
    }

    internal readonly record struct Point(int X, int Y = 5);

    internal readonly struct Money(int cents, string? currency)
    {
        public int Cents { get; } = cents;
        public string? Currency { get; } = currency;
    }

    internal struct Counter
    {
        [Id(0)] private long _hidden;

        public int Count { get; private set; }

        public static Counter Of(int count) => new() { Count = count, _hidden = count };

        public readonly long Reveal() => _hidden;
    }

    internal sealed class Primary(string name, int count)
    {
        public string Name => name;
        public int Count { get; set; } = count;
    }

    internal sealed class Normalizing(int cents, List<string> roles, string? note)
    {
        public int Cents { get; } = cents * 100;
        public List<string> Roles { get; } = [.. roles, "user"];
        public string? Note { get; set; } = note ?? "none";
    }

    internal sealed class Mismatched(int start, string text)
    {
        [Id(0)] private readonly string _text = text;

        public int Position { get; } = start + 1;

        public override string ToString() => _text;
    }

    internal sealed class Ambiguous(int count)
    {
        public Ambiguous(string text)
            : this(text.Length)
        {
        }

        public int Count { get; } = count;
    }

    internal sealed class Widening(IEnumerable<string> tags)
    {
        public HashSet<string> Tags { get; } = new(tags, StringComparer.OrdinalIgnoreCase);
    }

    internal abstract record Figure : IFigure;

    internal sealed record Circle(int Radius) : Figure;

    internal sealed record Square : Figure
    {
        public int Side { get; set; }
    }

    internal sealed class Drawing
    {
        public Figure? Main { get; set; }
        public List<IFigure> Parts { get; set; } = [];
        public object? Any { get; set; }
        public Item? Item { get; set; }
    }

    internal sealed record Lists(List<Item> List, int[] Array);

    internal sealed class Peer
    {
        public List<Peer> Peers { get; set; } = [];
    }

    internal sealed class Node
    {
        public string? Name { get; set; }
        public Node? Next { get; set; }
    }

    internal sealed class Tree(Tree? parent, int size)
    {
        public Tree? Parent { get; } = parent;
        public int Size { get; } = size;
        public Tree[] Left { get; private set; } = [];
        public System.Collections.Immutable.ImmutableList<Tree> Right { get; set; } = [];

        public Tree Grow(Values v)
        {
            Left = [new(this, v.Int())];
            Right = [Left[0], new(this, v.Int())];
            return this;
        }
    }

    internal sealed class Person(string name)
    {
        public string Name { get; } = name;
        public HashSet<Person> Friends { get; set; } = [];

        public override bool Equals(object? obj) => obj is Person other && other.Name == Name;

        public override int GetHashCode() => Name.GetHashCode(StringComparison.Ordinal);
    }

    internal sealed class Secretive
    {
        [Id(0)] private Item? _item;

        public Item? Swap(Item? item) => Interlocked.Exchange(ref _item, item);
    }

    internal sealed class Private
    {
        public Private()
        {
        }

        public Private(Item item)
        {
            First.Swap(item);
            Second = item;
            Third = item;
        }

        public Secretive First { get; set; } = new();
        public Item? Second { get; set; }
        public Item? Third { get; set; }
    }
}
