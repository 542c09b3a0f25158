using System.Collections;
using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using Orleans.Doozer.Consensus;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer.Integration.Tests.Grains;

/// <summary>Tests that grains can send and store every public type of the client API, unless it is listed as a service.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class SerializationTests(OverOrleans shared) : IClassFixture<OverOrleans>
{
    // These hold connections, callbacks or settings. Options and disposable types are recognized without being listed.
    private static readonly Type[] Services =
    [
        typeof(Backlog), typeof(Barrier), typeof(Counter), typeof(DirectorySubscriber), typeof(DoozerConfigurationSource),
        typeof(DoozerLockProvider), typeof(DoubleBarrier), typeof(GlobMap<>), typeof(GrainDoozer), typeof(ScheduledRun),
        typeof(TransactionBuilder), typeof(TransactionCondition), typeof(EncryptionKeys),
    ];

    private static readonly DoozerEntry Entry = new("/a", new byte[] { 1 }, new(3));

    // Every other value is built from these through its constructor and setters.
    private static readonly object[] Samples =
    [
        "text", 7, 1L << 60, true, new Guid("00000001-0002-0003-0004-000000000005"), TimeSpan.FromSeconds(3),
        DateTimeOffset.FromUnixTimeMilliseconds(1234), new ReadOnlyMemory<byte>([0, 255, 7]), NodeId.Parse("A"),
        Glob.Parse("/a/*"), LockTarget.Exclusive("a b"), LockTarget.Shared("a"), LockTarget.Semaphore("a", 1),
        new TransactionResult(true, new(4), [new("/a", default, default)]) { Time = DateTimeOffset.UnixEpoch },
        new DoozerState(
            new(4),
            ImmutableSortedDictionary.Create<string, DoozerEntry>(StringComparer.Ordinal).Add("/a", Entry).Add("/B", Entry),
            [new(DoozerEventKind.Delete, "/c", default, new(4), Entry)]),
    ];

    public static TheoryData<Type> DataTypes { get; } =
    [
        typeof(NodeId),
        .. from type in typeof(IDoozer).Assembly.ExportedTypes.Concat(typeof(DoozerClient).Assembly.ExportedTypes)
           where !type.IsAbstract && !Services.Contains(type) && !type.IsAssignableTo(typeof(IAsyncDisposable))
           where !type.Name.EndsWith("Options", StringComparison.Ordinal)
           where !type.Namespace!.StartsWith("OrleansCodeGen", StringComparison.Ordinal)
           select type.IsGenericType ? type.MakeGenericType(typeof(Revision)) : type,
    ];

    [Theory]
    [MemberData(nameof(DataTypes))]
    public void PublicType_ThroughEachSerializer_KeepsAllProperties(Type type)
    {
        var values = Samples.Where(type.IsInstanceOfType).DefaultIfEmpty(Create(type)).ToList();
        if (type.IsValueType)
        {
            values.Add(Activator.CreateInstance(type)!);
        }

        values.ForEach(value => AssertRoundTrips((dynamic)value));
    }

    private void AssertRoundTrips<T>(T value)
    {
        var serializer = shared.Cluster.GetService<Serializer>(0);
        var storage = shared.Cluster.GetService<IGrainStorageSerializer>(0);
        var expected = Describe(value);

        Assert.Equal(expected, Describe(serializer.Deserialize<T>(serializer.SerializeToArray(value))));
        Assert.Equal(expected, Describe(shared.Cluster.GetService<DeepCopier>(0).Copy(value)));
        if (value is Exception)
        {
            // System.Text.Json supports no exceptions.
            return;
        }

        Assert.Equal(expected, Describe(storage.Deserialize<T>(storage.Serialize(value))));
        var state = new DoozerValue<T[]>([value, value], default);
        Assert.Equal(Describe(state), Describe(storage.Deserialize<DoozerValue<T[]>>(storage.Serialize(state))));
        foreach (var options in new[] { JsonSerializerOptions.Default, JsonSerializerOptions.Web })
        {
            Assert.Equal(expected, Describe(JsonSerializer.Deserialize<T>(JsonSerializer.Serialize(value, options), options)));
        }
    }

    private static object Create(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        if (Samples.FirstOrDefault(type.IsInstanceOfType) is { } sample)
        {
            return sample;
        }

        if (type.IsEnum)
        {
            return Enum.GetValues(type).GetValue(1)!;
        }

        if (type.IsAssignableTo(typeof(IEnumerable)))
        {
            var element = type.GetElementType() ?? type.GenericTypeArguments[0];
            var array = Array.CreateInstance(element, 1);
            array.SetValue(Create(element), 0);
            return array;
        }

        var constructor = type.GetConstructors()[0];
        var value = constructor.Invoke([.. constructor.GetParameters().Select(parameter => Create(parameter.ParameterType))]);
        foreach (var property in PropertiesOf(type).Where(property => property.CanWrite))
        {
            property.SetValue(value, Create(property.PropertyType));
        }

        return value;
    }

    private static PropertyInfo[] PropertiesOf(Type type) => type.GetProperties(BindingFlags.Instance | BindingFlags.Public);

    private static string Describe(object? value) => value switch
    {
        null => "null",
        DateTimeOffset time => $"{time.UtcTicks}",
        string or bool or IFormattable or Revision => $"{value}",
        DoozerException error => $"{error.GetType()} {error.Code} {error.Message}",
        DuplicateKeyException error => $"{error.GetType()} {error.KeyName} {error.Message}",
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
        _ => Describe(PropertiesOf(value.GetType()).Select(each => $"{each.Name}={Describe(each.GetValue(value))}")),
    };
}
