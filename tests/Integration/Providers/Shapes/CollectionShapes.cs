using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Collections.ObjectModel;
using static Orleans.Doozer.Providers.Tests.Shapes.Shape;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>States that differ in their collections.</summary>
internal static class CollectionShapes
{
    public static Shape[] All =>
    [
        Lost("initial items", v => new Prefilled
        {
            List = v.Words(), Set = [.. v.Ints()], Map = v.Words().ToDictionary(key => key, _ => v.Int()), Array = [.. v.Ints()],
            Queue = new(v.Ints()),
        }),
        Lost("get-only collections with initial items", v => new GetOnly().Change(v)),
        Kept("comparers", v => new Compared
        {
            Map = { [v.Word()] = v.Int() }, Set = { v.Word() }, Sorted = { v.Int(), v.Int(), 5 },
        }),
        Lost("comparers of immutable collections", v => new ImmutablyCompared().Change(v)),
        Lost("comparers in a record", v => new ComparedRecord(v.Int()) { Map = { [v.Word()] = v.Int() } }),
        Lost("static initial collections", v => new WithStatic
        {
            List = v.Words(), Map = new(StringComparer.OrdinalIgnoreCase) { [v.Word()] = v.Int() },
        }),
        Kept("a live view and a subscriber", v => new Observed().Change(v)),
        Kept("a live view in a class with parameters", v => new ObservedWithId(v.Int()).Change(v)),
        Kept("interfaces", v => new Interfaces
        {
            List = v.Ints(), Sequence = v.Ints().ToArray(), Set = new SortedSet<int>(v.Ints()), Empty = v.Ints(),
            Map = new Dictionary<string, int> { [v.Word()] = v.Int() },
        }),
        Lost("collection expressions and queries", v => new Holder<List<IEnumerable<int>>>
        {
            Value = [[v.Int()], [v.Int(), v.Int()], [.. v.Ints()], v.Ints().Append(1).Where(each => each > 0)],
        }),
        Kept("immutable lists and sets", v => (
            v.Ints().ToImmutableArray(), v.Words().ToImmutableList(), v.Ints().ToImmutableHashSet())),
        Lost("read-only dictionaries", v => (
            v.Words().ToImmutableDictionary(key => key, _ => v.Int()),
            v.Words().ToDictionary(key => key, _ => v.Int()).AsReadOnly())),
        Lost("a default immutable array", v => new WithImmutableArray { Codes = v.OrZero(v.Ints().ToImmutableArray()) }),
        Lost("stacks", v => (new Stack<int>(v.Ints()), new ConcurrentStack<int>(v.Ints()), ImmutableStack.CreateRange(v.Ints()))),
        Lost("nested stacks", v => new Holder<List<Stack<Stack<int>>>> { Value = [new(v.List(() => new Stack<int>(v.Ints())))] }),
        Lost("a stack as the root", v => new Stack<string>(v.Words())),
        Kept("queues and sorted collections", v => (
            new Queue<int>(v.Ints()), new LinkedList<int>(v.Ints()),
            new SortedDictionary<int, string?> { [v.Int()] = v.TextOrNull() },
            new ConcurrentDictionary<int, int> { [v.Int()] = v.Int() })),
        Kept("arrays", v => (
            new[,] { { v.Int(), 1 }, { 2, v.Int() } }, new[] { v.Ints().ToArray(), null }, v.List(v.Item).ToArray())),
        Kept("dictionary keys", v => (
            new Dictionary<DayOfWeek, int> { [DayOfWeek.Sunday] = v.Int() }, new Dictionary<Guid, int> { [v.Guid()] = 0 },
            new Dictionary<DateTime, int> { [v.Time()] = 0 }, new Dictionary<long, Item?> { [v.Int()] = null },
            new Dictionary<DateOnly, int> { [DateOnly.FromDateTime(v.Time())] = 0 },
            new Dictionary<string, int> { ["a"] = 0, ["$type"] = v.Int() })),
        Lost("a list class with initial items", v => new Holder<Roles> { Value = [v.Word()] }),
        Kept("a bounded list without a usable constructor", v => new WithHistory { Recent = { v.Int() } }),
        Kept("a list as the root", v => v.List(v.Item)),
        Kept("an array as the root", v => v.Ints().ToArray()),
        Kept("a dictionary as the root", v => v.Words().ToDictionary(key => key, _ => v.Item())),
    ];

    internal sealed class Prefilled
    {
        public List<string> List { get; set; } = ["new"];
        public HashSet<int> Set { get; set; } = [1];
        public Dictionary<string, int> Map { get; set; } = new() { ["new"] = 1 };
        public int[] Array { get; set; } = [1];
        public Queue<int> Queue { get; set; } = new([1]);
    }

    internal sealed class GetOnly
    {
        [Id(0)] private readonly List<int> _hidden = [1];

        public List<string> List { get; } = ["new"];
        public int[] Array { get; } = [1, 2];
        public Queue<int> Queue { get; } = new([1]);
        public Stack<int> Stack { get; } = new([1]);
        public IReadOnlyList<string> Fixed { get; } = ["a", "b"];

        public GetOnly Change(Values v)
        {
            _hidden[0] = v.Int();
            List[0] = v.Word();
            Array[1] = v.Int();
            Queue.Enqueue(v.Int());
            Stack.Push(v.Int());
            return this;
        }
    }

    internal sealed class Compared
    {
        public Dictionary<string, int> Map { get; set; } = new(StringComparer.OrdinalIgnoreCase);
        public HashSet<string> Set { get; } = new(StringComparer.OrdinalIgnoreCase);
        public SortedSet<int> Sorted { get; } = new(Comparer<int>.Create((first, second) => second.CompareTo(first)));
    }

    internal sealed class ImmutablyCompared
    {
        public ImmutableHashSet<string> Set { get; set; } = ImmutableHashSet.Create<string>(StringComparer.OrdinalIgnoreCase);

        public ImmutableDictionary<string, int> Map { get; set; } =
            ImmutableDictionary.Create<string, int>(StringComparer.OrdinalIgnoreCase);

        public ImmutablyCompared Change(Values v)
        {
            Set = Set.Union(v.Words());
            Map = Map.Add(v.Word(), v.Int());
            return this;
        }
    }

    internal sealed record ComparedRecord(int Id)
    {
        public Dictionary<string, int> Map { get; init; } = new(StringComparer.OrdinalIgnoreCase);
    }

    internal sealed class WithStatic
    {
        public static readonly List<string> SharedList = ["shared"];
        public static readonly Dictionary<string, int> SharedMap = new(StringComparer.OrdinalIgnoreCase) { ["shared"] = 1 };

        public List<string> List { get; set; } = SharedList;
        public Dictionary<string, int> Map { get; set; } = SharedMap;
        public List<string> GetOnly { get; } = SharedList;
        public List<string> Computed => List.Count < 0 ? List : SharedList;
    }

    internal sealed class Observed
    {
        private int _added;

        public Observed()
        {
            View = Items.AsReadOnly();
            Items.CollectionChanged += (_, change) => _added += change.NewItems?.Count ?? 0;
        }

        public ReadOnlyCollection<int> View { get; }
        public ObservableCollection<int> Items { get; } = [];

        public Observed Change(Values v)
        {
            v.Ints().ForEach(Items.Add);
            return this;
        }
    }

    internal sealed class ObservedWithId
    {
        public ObservedWithId(int id)
        {
            Id = id;
            View = Items.AsReadOnly();
        }

        public int Id { get; }
        public ReadOnlyCollection<int> View { get; }
        public List<int> Items { get; } = [];

        public ObservedWithId Change(Values v)
        {
            Items.AddRange(v.Ints());
            return this;
        }
    }

    internal sealed class Interfaces
    {
        public IList<int>? List { get; set; }
        public IEnumerable<int>? Sequence { get; set; }
        public IEnumerable<int> Empty { get; set; } = [];
        public ISet<int>? Set { get; set; }
        public IReadOnlyDictionary<string, int>? Map { get; set; }
    }

    internal sealed class WithImmutableArray
    {
        public ImmutableArray<int> Codes { get; set; } = [1];
    }

    internal sealed class Roles : List<string>
    {
        public Roles() => Add("user");
    }

    internal sealed class History(int capacity) : List<int>(capacity);

    internal sealed class WithHistory
    {
        public History Recent { get; } = new(10);
    }
}
