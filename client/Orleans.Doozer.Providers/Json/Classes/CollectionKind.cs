using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;

namespace Orleans.Doozer.StateSerialization;

/// <summary>The operations on one type of collection. A dictionary is a collection of pairs.</summary>
internal abstract class CollectionKind
{
    private static readonly ConcurrentDictionary<Type, CollectionKind?> Kinds = [];

    private readonly PropertyInfo? _comparer;
    private readonly object? _defaultComparer;
    private readonly object? _ordinalComparer;
    private readonly ConstructorInfo? _withComparer;

    private CollectionKind(Type type)
    {
        _comparer = type.GetProperties().FirstOrDefault(IsComparer);
        if (_comparer is null)
        {
            return;
        }

        var standard = typeof(Comparer<>);
        if (_comparer.PropertyType.GetGenericTypeDefinition() == typeof(IEqualityComparer<>))
        {
            standard = typeof(EqualityComparer<>);
            _ordinalComparer = StringComparer.Ordinal;
        }

        var key = _comparer.PropertyType.GenericTypeArguments;
        _defaultComparer = standard.MakeGenericType(key).GetProperty(nameof(Comparer<>.Default))!.GetValue(null);
        _withComparer = type.GetConstructor([_comparer.PropertyType]);
    }

    /// <summary>Gets a value indicating whether the type can be added to, unless an instance is read-only.</summary>
    public abstract bool HasAdd { get; }

    public bool HasComparer => _comparer is not null;

    /// <summary>Returns the operations of a type, or null if it is not a collection.</summary>
    public static CollectionKind? Of(Type type) => Kinds.GetOrAdd(type, Create);

    public static int Count(object collection) => ((IEnumerable)collection).Cast<object>().Count();

    public abstract bool IsMutable(object collection);

    /// <summary>Removes the items of a collection, if it is mutable.</summary>
    public abstract void Clear(object collection);

    /// <summary>Replaces the items of a mutable collection.</summary>
    public abstract void Fill(object collection, object items);

    /// <summary>Copies the items into a <see cref="List{T}"/>.</summary>
    public abstract IList ToList(object collection);

    /// <summary>Returns the keys and values of a dictionary.</summary>
    public virtual IEnumerable<DictionaryEntry> ListEntries(object dictionary) =>
        ((IEnumerable)dictionary).OfType<DictionaryEntry>();

    /// <summary>Returns a collection's comparer, or null if it has the default one or none.</summary>
    public object? FindComparer(object collection)
    {
        var comparer = _comparer?.GetValue(collection);
        if (ReferenceEquals(comparer, _defaultComparer) || ReferenceEquals(comparer, _ordinalComparer))
        {
            return null;
        }

        return comparer;
    }

    /// <summary>Creates an empty collection with the comparer of another, or returns null if that needs no special one.</summary>
    public object? CreateWithComparerOf(object model)
    {
        if (FindComparer(model) is not { } comparer)
        {
            return null;
        }

        return _withComparer?.Invoke([comparer]);
    }

    /// <summary>Returns a collection's items with the comparer of a model, unless that would merge some.</summary>
    public object AdoptComparer(object model, object collection)
    {
        if (FindComparer(model) is null || FindComparer(collection) is not null)
        {
            return collection;
        }

        var adopted = Rebuild(model, collection);
        if (adopted is null || Count(adopted) != Count(collection))
        {
            return collection;
        }

        return adopted;
    }

    protected abstract object? Rebuild(object model, object items);

    private static bool IsComparer(PropertyInfo property) =>
        property is { Name: "Comparer" or "KeyComparer", PropertyType: { IsInterface: true, GenericTypeArguments: [_] } };

    private static CollectionKind? Create(Type type)
    {
        if (type == typeof(string) || !typeof(IEnumerable).IsAssignableFrom(type))
        {
            return null;
        }

        var sequence = type.GetInterfaces().Prepend(type).FirstOrDefault(each => Is(each, typeof(IEnumerable<>)));
        var item = sequence?.GenericTypeArguments[0] ?? typeof(object);
        var kind = typeof(Items<>).MakeGenericType(item);
        if (Is(item, typeof(KeyValuePair<,>)))
        {
            kind = typeof(Pairs<,>).MakeGenericType(item.GenericTypeArguments);
        }

        return (CollectionKind)Activator.CreateInstance(kind, type)!;

        static bool Is(Type type, Type definition) => type.IsGenericType && type.GetGenericTypeDefinition() == definition;
    }

    private class Items<T>(Type type) : CollectionKind(type)
    {
        public override bool HasAdd { get; } = !type.IsArray && typeof(ICollection<T>).IsAssignableFrom(type);

        public override bool IsMutable(object collection) => collection is ICollection<T> { IsReadOnly: false };

        public override void Clear(object collection)
        {
            if (collection is ICollection<T> { IsReadOnly: false, Count: > 0 } items)
            {
                items.Clear();
            }
        }

        public override void Fill(object collection, object items)
        {
            Clear(collection);
            foreach (var item in (IEnumerable<T>)items)
            {
                Add((ICollection<T>)collection, item);
            }
        }

        public override IList ToList(object collection) => ((IEnumerable)collection).Cast<T>().ToList();

        protected virtual void Add(ICollection<T> collection, T item) => collection.Add(item);

        protected override object? Rebuild(object model, object items)
        {
            if (model is IImmutableSet<T> set)
            {
                return set.Clear().Union((IEnumerable<T>)items);
            }

            var collection = CreateWithComparerOf(model);
            if (collection is not null)
            {
                Fill(collection, items);
            }

            return collection;
        }
    }

    private sealed class Pairs<TKey, TValue>(Type type) : Items<KeyValuePair<TKey, TValue>>(type)
    {
        public override IEnumerable<DictionaryEntry> ListEntries(object dictionary) =>
            ((IEnumerable<KeyValuePair<TKey, TValue>>)dictionary).Select(pair => new DictionaryEntry(pair.Key!, pair.Value));

        protected override void Add(ICollection<KeyValuePair<TKey, TValue>> collection, KeyValuePair<TKey, TValue> item)
        {
            if (collection is IDictionary<TKey, TValue> dictionary)
            {
                dictionary[item.Key] = item.Value;
                return;
            }

            collection.Add(item);
        }

        protected override object? Rebuild(object model, object items)
        {
            if (model is IImmutableDictionary<TKey, TValue> dictionary)
            {
                return dictionary.Clear().SetItems((IEnumerable<KeyValuePair<TKey, TValue>>)items);
            }

            return base.Rebuild(model, items);
        }
    }
}
