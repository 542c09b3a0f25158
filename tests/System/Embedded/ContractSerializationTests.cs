using System.Collections;
using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Reflection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Runtime.Requests;
using Orleans.Serialization;
using Orleans.Serialization.Configuration;

namespace Orleans.Doozer.SystemTests.Embedded;

/// <summary>
/// Tests that no part of a message reaches an application's serializer. The types come from the silo's manifest, and each list
/// has a compiler-generated type, so a new contract or member is covered automatically.
/// </summary>
public sealed class ContractSerializationTests : IDisposable
{
    private const BindingFlags Members = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private static readonly object[] Samples =
    [
        "text", TimeSpan.FromSeconds(3), DateTimeOffset.UnixEpoch, Guid.AllBitsSet, new ReadOnlyMemory<byte>([7]),
        NodeId.Parse("A"), Glob.Parse("/a/*"), LockTarget.Exclusive("a"), StreamId.Create("a", "b"),
        ImmutableSortedDictionary.Create<string, DoozerEntry>(StringComparer.Ordinal),
    ];

    private readonly string _root = Directory.CreateTempSubdirectory("doozer-contracts-").FullName;
    private List<Type> _contracts = [];
    private Serializer _serializer = null!;

    public void Dispose() => Directory.Delete(_root, recursive: true);

    [Fact]
    public async Task Contracts_InASiloWhoseSerializerClaimsAllUnknownTypes_NeverReachIt()
    {
        var claimed = new ConcurrentBag<Type>();
        await using var silo = new HostedSilo(8046, _root, [], builder => builder.Services.AddSerializer(
            serializer => serializer.AddJsonSerializer(type =>
            {
                claimed.Add(type);
                return true;
            })));
        _serializer = silo.Services.GetRequiredService<Serializer>();
        var copier = silo.Services.GetRequiredService<DeepCopier>();
        _contracts = FindContracts(silo.Services.GetRequiredService<IOptions<TypeManifestOptions>>().Value);

        Assert.Contains(typeof(NodeStatus), _contracts);
        Assert.All(_contracts, type =>
        {
            var value = Create(type);
            claimed.Clear();
            var received = _serializer.Deserialize<object>(_serializer.SerializeToArray(copier.Copy(value)));
            Assert.Empty(claimed);
            Assert.Equal(Describe(value), Describe(received));
        });
        _serializer.SerializeToArray<object>(CreateList("control"));
        Assert.NotEmpty(claimed);
    }

    private static List<Type> FindContracts(TypeManifestOptions manifest)
    {
        var declared = manifest.Serializers.Select(type => type.Assembly).Distinct().Where(IsProduct)
            .SelectMany(assembly => assembly.GetTypes())
            .Where(type => type.IsDefined(typeof(GenerateSerializerAttribute), inherit: false)
                || type.IsAssignableTo(typeof(Exception)))
            .Select(type => type.IsGenericType ? type.MakeGenericType(typeof(Revision)) : type);
        var signatures = manifest.Interfaces.Where(type => IsProduct(type.Assembly)).SelectMany(type => type.GetMethods())
            .SelectMany(method => method.GetParameters().Select(each => each.ParameterType)
                .Concat(method.ReturnType.GenericTypeArguments))
            .Where(type => type != typeof(CancellationToken) && !type.IsAssignableTo(typeof(IAddressable)));
        return [.. declared.Union(signatures)];
    }

    private static bool IsProduct(Assembly assembly) => assembly != typeof(ContractSerializationTests).Assembly
        && assembly.FullName!.StartsWith("Orleans.Doozer", StringComparison.Ordinal);

    private static IReadOnlyList<T> CreateList<T>(T item) => [item, item];

    private static string Describe(object? value) => value switch
    {
        null or string or bool or IFormattable => $"{value}",
        Exception error => $"{error.GetType()}: {error.Message}",
        ReadOnlyMemory<byte> bytes => Convert.ToHexString(bytes.Span),
        IEnumerable items => $"[{string.Join(", ", items.Cast<object>().Select(Describe))}]",
        _ => Describe(value.GetType().GetProperties().Where(each => each.CanWrite).Select(each => each.GetValue(value))),
    };

    private object Create(Type type) => type switch
    {
        _ when Nullable.GetUnderlyingType(type) is { } underlying => Create(underlying),
        _ when Array.Find(Samples, sample => sample.GetType() == type) is { } sample => sample,
        _ when type == typeof(Serializer) => _serializer,
        { IsEnum: true } => Enum.ToObject(type, 1),
        { IsPrimitive: true } => Convert.ChangeType(1, type, provider: null),
        { IsArray: true } => CreateArray(type.GetElementType()!),
        { IsInterface: true, GenericTypeArguments: [var item] } => CreateList((dynamic)Create(item)),
        { GenericTypeArguments: [var item] } when type.GetGenericTypeDefinition() == typeof(ImmutableArray<>) =>
            ImmutableArray.CreateRange((dynamic)CreateArray(item)),
        { GenericTypeArguments: [var item] } when type.GetGenericTypeDefinition() == typeof(List<>) =>
            Enumerable.ToList((dynamic)CreateArray(item)),
        { IsAbstract: true } => Create(_contracts.First(other => !other.IsAbstract && other.IsAssignableTo(type))),
        _ => Construct(type),
    };

    private Array CreateArray(Type item, object? value = null)
    {
        var array = Array.CreateInstance(item, 1);
        array.SetValue(value ?? Create(item), 0);
        return array;
    }

    private object Construct(Type type, bool isNested = false)
    {
        var constructor = type.GetConstructors(Members)
            .Where(each => each.GetParameters().All(other => other.ParameterType != type))
            .OrderByDescending(each => each.IsPublic).First();
        var value = constructor.Invoke([.. constructor.GetParameters().Select(parameter => Create(parameter.ParameterType))]);
        var properties = type.GetProperties(Members).Where(each => each.CanWrite && value is not Exception)
            .Where(each =>
                type.GetField($"<{each.Name}>k__BackingField", Members)?.IsDefined(typeof(NonSerializedAttribute)) != true);
        foreach (var property in properties)
        {
            // A contract that has an array of its own type gets one level of it.
            if (property.PropertyType.GetElementType() != type)
            {
                property.SetValue(value, Create(property.PropertyType));
            }
            else if (!isNested)
            {
                property.SetValue(value, CreateArray(type, Construct(type, isNested: true)));
            }
        }

        return value;
    }
}
