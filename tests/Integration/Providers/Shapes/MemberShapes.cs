using System.ComponentModel;
using System.Runtime.Serialization;
using Newtonsoft.Json;
using Newtonsoft.Json.Converters;
using Newtonsoft.Json.Linq;
using static Orleans.Doozer.Providers.Tests.Shapes.Shape;

namespace Orleans.Doozer.Providers.Tests.Shapes;

internal sealed class Holder<T>
{
    public T? Value { get; set; }
}

internal class Item
{
    public string? Name { get; set; }

    public int Count { get; set; }
}

internal sealed class SpecialItem : Item
{
    public bool IsFragile { get; set; }
}

/// <summary>Classes that differ in how their members are declared.</summary>
internal static class MemberShapes
{
    public static Shape[] All =>
    [
        Kept("plain properties", v => v.Item()),
        Lost("zeros over initial values", v => new Initialized
        {
            IsActive = v.Flag(), Stock = v.Int(), Note = v.TextOrNull(), Day = v.OrZero(DayOfWeek.Friday),
            Limit = v.OrZero<int?>(0), Title = v.TextOrNull()!, Remark = v.TextOrNull(),
            Id = v.OrZero(v.Guid()), Since = v.OrZero(new DateOnly(2027, 1, 2)), Size = v.Int(),
        }),
        Lost("zeros with converters", v => new Converted
        {
            Day = v.OrZero(DayOfWeek.Friday), At = v.OrZero(DateTime.UnixEpoch.AddSeconds(v.Int())),
        }),
        Lost("a member beside its flag", v => new Flagged { Limit = v.Int(), LimitSpecified = v.Flag() }),
        Lost("a static initial object", v => new WithStatic { Item = v.Item(), Wrapped = { Value = v.Item() } }),
        Lost("one initial object in two members", v => new Aliased { First = v.Item(), Second = v.Item() }),
        Kept("an initial object that knows its owner", v => new Owner { Part = { Count = v.Int() } }),
        Lost("a base class over a derived initial value", v => new WithDerived { Item = v.Item() }),
        Lost("nonpublic setters", v => new MoreSetters { Code = v.Int() }.Change(v)),
        Lost("private fields", v => new Fields().Change(v)),
        Lost("equal names in two levels", v => new Derived().Change(v)),
        Lost("get-only properties", v => GetOnly.Create(v)),
        Lost("fields behind properties", v => new Behind().Change(v)),
        Kept("a list behind a read-only interface", v => new Encapsulated().Change(v)),
        Kept("lazy collections", v => new Lazily().Change(v)),
        Lost("setters with code", v => new Tracking { Quantity = v.Int() + 1, Name = v.Word() }),
        Kept("a setter that rejects zero", v => new Validating().Change(v)),
        Kept("computed properties", v => new Computed { Items = v.List(v.Item) }),
        Lost("a query before its source", v => new QueryFirst { Items = v.List(v.Item) }),
        Kept("a lock and an ignored member", v => new Harmless { Count = v.Int(), Secret = v.Word() }),
        Kept("Json.NET's attributes", v => new Attributed(v) { Renamed = v.Word() }),
        Lost("a data contract", v => new Contract { Listed = v.Int(), OnlyId = v.Int() }),
        Lost("opt-in", v => new OptIn { Listed = v.Int(), OnlyId = v.Int() }),
        Kept("extension data", v => new Extensible { Count = v.Int(), Rest = { ["more"] = v.Int() } }),
        Kept("required members", v => new WithRequired { Name = v.Word(), Count = v.Int() }),
        Kept("callbacks", v => new WithCallbacks(v.Ints())),
    ];

    internal sealed class Initialized
    {
        public bool IsActive { get; set; } = true;
        public int Stock { get; set; } = 10;
        public string? Note { get; set; } = "none";
        public string Title { get; set; } = "untitled";
        public DayOfWeek Day { get; set; } = DayOfWeek.Monday;
        public int? Limit { get; set; } = 5;
        public Guid Id { get; set; } = Guid.NewGuid();
        public DateOnly Since { get; set; } = DateOnly.MaxValue;

        [JsonProperty(NullValueHandling = NullValueHandling.Include)]
        public string? Remark { get; set; } = "none";

        [DefaultValue(0)]
        public long Size { get; set; } = 7;
    }

    internal sealed class Converted
    {
        [JsonConverter(typeof(StringEnumConverter))]
        public DayOfWeek Day { get; set; } = DayOfWeek.Monday;

        // This converter throws for the default value.
        [JsonConverter(typeof(UnixDateTimeConverter))]
        public DateTime At { get; set; } = DateTime.UnixEpoch;
    }

    internal sealed class WithStatic
    {
        public static readonly Item Shared = new() { Name = "shared", Count = 1 };

        public Item Item { get; set; } = Shared;
        public Holder<Item> Wrapped { get; set; } = new() { Value = Shared };
    }

    internal sealed class Aliased
    {
        public Aliased() => First = Second = new();

        public Item First { get; set; }
        public Item Second { get; set; }
    }

    internal sealed class Owner
    {
        public Owner() => Part = new(this);

        public Part Part { get; }
    }

    internal sealed class Part(Owner owner)
    {
        public int Count { get; set; }

        [JsonIgnore]
        public Owner Parent => owner;
    }

    internal sealed class WithDerived
    {
        public Item Item { get; set; } = new SpecialItem();
    }

    internal class Setters
    {
        public string? Email { get; private set; } = "none";
        public int Code { get; init; }
        public Item? Item { get; protected set; }
        public List<int>? Numbers { get; internal set; }

        public Setters Change(Values v)
        {
            Email = v.TextOrNull();
            Item = v.Item();
            Numbers = v.Ints();
            return this;
        }
    }

    internal sealed class MoreSetters : Setters;

    internal sealed class Fields
    {
        [Id(0)] private readonly List<Item> _items = [];
        [Id(1)] private readonly Guid _id = Guid.NewGuid();
        [Id(2)] private int _visits = 3;

        public IReadOnlyList<Item> Items => _items.AsReadOnly();
        public string Summary => $"{_id} {_visits} {Secret}";

        [Id(3)] private string? Secret { get; set; }

        public Fields Change(Values v)
        {
            _items.AddRange(v.List(v.Item));
            _visits = v.Int();
            Secret = v.TextOrNull();
            return this;
        }
    }

    internal abstract class Base
    {
        [Id(0)] private int _count;

        public int Add(int count) => _count += count;
    }

    internal sealed class Derived : Base
    {
        [Id(0)] private int _count;

        public Derived Change(Values v)
        {
            _count += v.Int();
            Add(v.Int());
            return this;
        }
    }

    internal sealed class GetOnly
    {
        private GetOnly()
        {
        }

        private GetOnly(int number, string? text)
        {
            Number = number;
            Text = text;
        }

        [Id(0)] public int Number { get; } = 1;
        [field: Id(1)] public string? Text { get; }
        public Guid Id { get; } = Guid.NewGuid();

        public static GetOnly Create(Values v) => new(v.Int(), v.TextOrNull());
    }

    internal sealed class Behind
    {
        [Id(0)] private int _cents;
        [Id(1)] private string? _name;
        private int _withoutId;

        public decimal Cents => _cents / 100m;
        public string? Name => _name;
        public int WithoutId => _withoutId;

        public Behind Change(Values v)
        {
            _cents = v.Int();
            _name = v.TextOrNull();
            _withoutId = v.Int();
            return this;
        }
    }

    internal sealed class Encapsulated
    {
        [Id(0)] private readonly List<Item> _items = [];

        public IReadOnlyList<Item> Items => _items;
        public Item? Selected { get; set; }

        public Encapsulated Change(Values v)
        {
            _items.AddRange(v.List(v.Item));
            Selected = _items.LastOrDefault();
            return this;
        }
    }

    internal sealed class Lazily
    {
        [Id(1)] private readonly Holder<List<Item>> _inner = new() { Value = [] };
        [Id(0)] private List<Item>? _withId;

        public List<Item> WithId => _withId ??= [];
        public List<Item> WithoutId => field ??= [];
        public List<Item> Forwarded => _inner.Value!;
        public Item? Selected { get; set; }

        public Lazily Change(Values v)
        {
            WithId.AddRange(v.List(v.Item));
            WithoutId.AddRange(v.List(v.Item));
            Forwarded.AddRange(v.List(v.Item));
            Selected = WithoutId.LastOrDefault();
            return this;
        }
    }

    internal sealed class Tracking
    {
        public int Changes { get; set; }

        public int Quantity
        {
            get;
            set
            {
                field = value;
                Changes++;
            }
        }

        public string? Name { get; set => field = $"<{value}>"; }
    }

    internal sealed class Validating
    {
        public string? Name { get; set => field = value ?? throw new ArgumentNullException(nameof(value)); }
        public int Count { get; set => field = value > 0 ? value : throw new ArgumentOutOfRangeException(nameof(value)); }

        public Validating Change(Values v)
        {
            if (v.Flag())
            {
                Name = v.Word();
                Count = v.Int() + 1;
            }

            return this;
        }
    }

    internal sealed class Computed
    {
        [NotCompared] private readonly TimeProvider _clock = TimeProvider.System;
        [NotCompared] private string? _summary;

        public List<Item> Items { get; set; } = [];
        public int Total => Items.Sum(item => item.Count);
        public Item? First => Items.FirstOrDefault();
        public IEnumerable<Item> InStock => Items.Where(item => item.Count > 0);
        public List<string?> Names => [.. Items.Select(item => item.Name)];
        public long Age => _clock.GetTimestamp();
        public string Summary => _summary ??= $"{Items.Count}";
    }

    internal sealed class QueryFirst
    {
        public IEnumerable<Item> InStock => Items.Where(item => item.Count > 0);
        public List<Item> Items { get; set; } = [];
        public List<Item> All => Items;
    }

    internal sealed class Harmless
    {
        public object Gate { get; } = new();
        public int Count { get; set; }

        [Id(0), JsonIgnore]
        [field: NotCompared]
        public string? Secret { get; set; }
    }

    internal sealed class Attributed
    {
        [JsonProperty] private readonly int _hidden;

        public Attributed(Values v) => _hidden = v.Int();

        [JsonConstructor]
        private Attributed()
        {
        }

        [JsonProperty("old")]
        public string? Renamed { get; set; }

        public int Hidden => _hidden;
    }

    [DataContract]
    internal sealed class Contract
    {
        [DataMember(Name = "listed")] public int Listed { get; set; } = 1;
        [Id(0)] public int OnlyId { get; set; }
    }

    [JsonObject(MemberSerialization.OptIn)]
    internal sealed class OptIn
    {
        [JsonProperty] public int Listed { get; set; }
        [Id(0)] public int OnlyId { get; set; }
    }

    internal sealed class Extensible
    {
        public int Count { get; set; }
        public GrainId Owner { get; set; }

        [JsonExtensionData]
        public Dictionary<string, JToken> Rest { get; } = [];
    }

    internal sealed class Flagged
    {
        public bool LimitSpecified { get; set; }
        public int Limit { get; set; }
    }

    internal sealed class WithRequired
    {
        public required string Name { get; init; }
        public required int Count { get; init; }
    }

    internal sealed class WithCallbacks(List<int> numbers)
    {
        private int _sum = numbers.Sum();

        public List<int> Numbers { get; } = numbers;
        public string Sum => $"{_sum}";

        [OnDeserialized]
        private void Add(StreamingContext context) => _sum = Numbers.Sum();
    }
}
