using System.Collections.Concurrent;
using System.Reflection;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers;

namespace Orleans.Doozer;

/// <summary>A state of a grain class. Its type is null if the declaration does not show what is stored.</summary>
internal sealed record DeclaredState(string Name, string Storage, Type? Type = null, bool IsTransactional = false);

/// <summary>
/// Finds the names and storages of a grain's states. Transactions and event logs are recognized by their public names, because
/// this package does not reference theirs.
/// </summary>
internal sealed class DeclaredStates(ProviderHost host, ProviderCopy copy)
{
    public const string StreamType = "pubsubrendezvous";

    // A stream's key is PROVIDER/NAMESPACE/KEY.
    public const int StreamSeparators = 2;

    private const string StreamState = "PubSubRendezvousGrain";
    private const string CheckpointType = "stream.checkpoint.configured";
    private const string CheckpointState = "chk";
    private const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
    private const string CheckpointPrefix = "__orleans_storage_provider__";

    private readonly GrainClassMap _classes = host.Services.GetRequiredService<GrainClassMap>();
    private readonly ILookup<string, StateDeclaration> _extra = copy.ExtraStates.ToLookup(state => state.GrainType);
    private readonly GrainTypeResolver _resolver = host.Services.GetRequiredService<GrainTypeResolver>();
    private readonly ConcurrentDictionary<GrainType, List<DeclaredState>> _byType = [];

    /// <summary>Gets all grain types, without generic arguments.</summary>
    public IReadOnlyList<string> TypeNames => field ??= [.. Definitions.Keys.Union(_extra.Select(type => type.Key))
        .Union([StreamType, CheckpointType]).Order(StringComparer.Ordinal)];

    private Dictionary<string, Type> Definitions => field ??= host.Services.GetRequiredService<IOptions<GrainTypeOptions>>()
        .Value.Classes.ToDictionary(grain => _resolver.GetGrainType(grain).ToString());

    private ILookup<string, GrainType> TypesByState => field ??= TypeNames
        .SelectMany(type => FindStates(GrainType.Create(type)).Select(state => (State: WithoutArguments(state.Name), Type: type)))
        .Union([(State: StreamState, Type: StreamType), (State: CheckpointState, Type: CheckpointType)])
        .ToLookup(each => each.State, each => GrainType.Create(each.Type));

    public static string WithoutArguments(string name) => name.Split('[', 2)[0];

    public static bool LacksArguments(GrainType type) =>
        GenericGrainType.TryParse(type, out var generic) && !generic.IsConstructed;

    /// <summary>Returns the grain types that may have a state of this name.</summary>
    public IEnumerable<GrainType> FindTypes(string state) => TypesByState[WithoutArguments(state)];

    public bool HasStringKey(GrainType type) => KeyKinds.HasStringKey(FindDefinition(type));

    public bool AcceptsKey(GrainId grain) => KeyKinds.Accepts(FindDefinition(grain.Type), grain);

    // Every silo has this Grain<T>, whose key is the cluster ID. With any key, it would make every other Grain<T> ambiguous.
    public bool IsForeignVersionStore(GrainId grain) =>
        grain.Type.ToString() == "versionstore" && grain.Key.ToString() != host.Side.ClusterId;

    /// <summary>Adds the generic arguments to a type, if the name or the class of one of its states shows them all.</summary>
    public GrainType Construct(GrainType type, string state, StoredType? stored)
    {
        if (FindDefinition(type) is not { IsGenericTypeDefinition: true } grain)
        {
            return type;
        }

        var name = state;
        if (FindStates(grain).Where(each => each.Name == state).ToList() is [var declared])
        {
            var arguments = grain.GetGenericArguments().Select(parameter => stored?.FindArgument(declared, parameter)).ToList();
            if (arguments.Contains(null))
            {
                return type;
            }

            name = $"{grain.FullName}[{string.Join(',', arguments.Select(argument => $"[{argument!.AssemblyQualifiedName}]"))}]";
        }

        var constructed = StoredType.Resolve($"{name}, {grain.Assembly.FullName}").Type;
        return constructed?.HasSameMetadataDefinitionAs(grain) == true ? _resolver.GetGrainType(constructed) : type;
    }

    /// <summary>Returns each storage that the application's grain classes use, with one of those classes.</summary>
    public IEnumerable<(string Storage, string User)> FindStorages()
    {
        // Orleans' own classes exist in every application, even in one without their storages.
        var orleans = ProductOf(typeof(Grain));
        var declared =
            from grain in host.Services.GetRequiredService<IOptions<GrainTypeOptions>>().Value.Classes
            where ProductOf(grain) != orleans
            from state in FindStates(grain)
            select (state.Storage, User: grain.Name);
        return declared.Concat(copy.ExtraStates.Select(state => (state.Storage, User: state.GrainType)))
            .DistinctBy(each => each.Storage);
    }

    /// <summary>Returns the states that a grain may have.</summary>
    public IEnumerable<StateKey> Of(GrainId grain) =>
        DescribeStates(grain).Select(state => new StateKey(state.Storage, grain, state.Name)).Distinct();

    public IEnumerable<DeclaredState> DescribeStates(GrainId grain)
    {
        if (!_byType.TryGetValue(grain.Type, out var states))
        {
            states = [.. FindStates(grain.Type).Distinct()];

            // The parsers of record names try many types that do not exist.
            if (states.Count > 0)
            {
                _byType[grain.Type] = states;
            }
        }

        return states.Concat(FindStreamStates(grain));
    }

    private static string? ProductOf(Type type) => type.Assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product;

    private static IEnumerable<DeclaredState> FindStates(Type grain)
    {
        foreach (var parameter in grain.GetConstructors().SelectMany(constructor => constructor.GetParameters()))
        {
            // This covers [PersistentState], [TransactionalState] and [TransactionCommitter].
            var facets = parameter.GetCustomAttributes().Where(attribute => attribute is IFacetMetadata);
            foreach (var facet in facets.Where(attribute => attribute.GetType().GetProperty("StorageName") is not null))
            {
                var name = ReadText(facet, "StateName") ?? ReadText(facet, "ServiceName") ?? parameter.Name!;
                var isTransactional = parameter.ParameterType.Name == "ITransactionalState`1";
                var showsType = isTransactional || facet is PersistentStateAttribute;
                var type = showsType ? parameter.ParameterType.GenericTypeArguments.FirstOrDefault() : null;
                yield return new(name, ReadText(facet, "StorageName") ?? Default, type, isTransactional);
            }
        }

        var storage = grain.GetCustomAttributes<StorageProviderAttribute>().FirstOrDefault()?.ProviderName ?? Default;
        for (var parent = grain.BaseType; parent is not null; parent = parent.BaseType)
        {
            var definition = parent.IsGenericType ? parent.GetGenericTypeDefinition() : parent;
            if (definition == typeof(Grain<>))
            {
                yield return new("state", storage, parent.GenericTypeArguments[0]);
            }
            else if (definition.FullName == "Orleans.EventSourcing.LogConsistentGrain`1")
            {
                yield return new(grain.FullName!, storage);
            }
        }
    }

    private static string? ReadText(Attribute facet, string property) =>
        facet.GetType().GetProperty(property)?.GetValue(facet) is string { Length: > 0 } text ? text : null;

    private IEnumerable<DeclaredState> FindStates(GrainType type)
    {
        var extra = _extra[WithoutArguments(type.ToString())].Select(state => new DeclaredState(state.Name, state.Storage));
        return FindClass(type) is { } grain ? FindStates(grain).Concat(extra) : extra;
    }

    private Type? FindDefinition(GrainType type) => Definitions.GetValueOrDefault(WithoutArguments(type.ToString()));

    private Type? FindClass(GrainType type)
    {
        if (LacksArguments(type))
        {
            return FindDefinition(type);
        }

        try
        {
            return _classes.TryGetGrainClass(type, out var grain) ? grain : null;
        }
        catch (Exception exception) when (exception is not OutOfMemoryException)
        {
            // A generic argument names no type of this program. The caller reports the key as undeclared.
            return null;
        }
    }

    /// <summary>Returns the states of Orleans' stream grains, whose keys select their storage.</summary>
    private IEnumerable<DeclaredState> FindStreamStates(GrainId grain)
    {
        var type = grain.Type.ToString();
        if (type == StreamType)
        {
            var provider = grain.Key.ToString()!.Split('/')[0];
            var hasOwnStorage = host.StorageNames.Contains(provider) || copy.SkippedStorages.Contains(provider);
            yield return new(StreamState, hasOwnStorage ? provider : ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME);
        }
        else if (type == CheckpointType && grain.Key.ToString()!.Split('-') is [CheckpointPrefix, var name, ..])
        {
            yield return new(CheckpointState, Encoding.UTF8.GetString(Convert.FromBase64String(name)));
        }
    }
}
