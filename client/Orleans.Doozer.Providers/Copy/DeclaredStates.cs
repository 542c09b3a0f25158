using System.Reflection;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Metadata;
using Orleans.Providers;

namespace Orleans.Doozer;

/// <summary>
/// Finds the names and storages of a grain's states. Transactions and event logs are recognized by their public names, because
/// this package does not reference theirs.
/// </summary>
internal sealed class DeclaredStates(ProviderHost host, ProviderCopy copy)
{
    private const string Default = ProviderConstants.DEFAULT_STORAGE_PROVIDER_NAME;
    private const string CheckpointPrefix = "__orleans_storage_provider__";

    private readonly GrainClassMap _classes = host.Services.GetRequiredService<GrainClassMap>();
    private readonly ILookup<string, StateDeclaration> _extra = copy.ExtraStates.ToLookup(state => state.GrainType);
    private readonly Dictionary<GrainType, List<(string Name, string Storage)>> _byType = [];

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
    public IEnumerable<StateKey> Of(GrainId grain)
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

        return states.Concat(FindStreamStates(grain)).Select(state => new StateKey(state.Storage, grain, state.Name)).Distinct();
    }

    private static string? ProductOf(Type type) => type.Assembly.GetCustomAttribute<AssemblyProductAttribute>()?.Product;

    private static IEnumerable<(string Name, string Storage)> FindStates(Type grain)
    {
        foreach (var parameter in grain.GetConstructors().SelectMany(constructor => constructor.GetParameters()))
        {
            // This covers [PersistentState], [TransactionalState] and [TransactionCommitter].
            var facets = parameter.GetCustomAttributes().Where(attribute => attribute is IFacetMetadata);
            foreach (var facet in facets.Where(attribute => attribute.GetType().GetProperty("StorageName") is not null))
            {
                var name = ReadText(facet, "StateName") ?? ReadText(facet, "ServiceName") ?? parameter.Name!;
                yield return (name, ReadText(facet, "StorageName") ?? Default);
            }
        }

        var storage = grain.GetCustomAttributes<StorageProviderAttribute>().FirstOrDefault()?.ProviderName ?? Default;
        for (var parent = grain.BaseType; parent is not null; parent = parent.BaseType)
        {
            var definition = parent.IsGenericType ? parent.GetGenericTypeDefinition() : parent;
            if (definition == typeof(Grain<>))
            {
                yield return ("state", storage);
            }
            else if (definition.FullName == "Orleans.EventSourcing.LogConsistentGrain`1")
            {
                yield return (grain.FullName!, storage);
            }
        }
    }

    private static string? ReadText(Attribute facet, string property) =>
        facet.GetType().GetProperty(property)?.GetValue(facet) is string { Length: > 0 } text ? text : null;

    private IEnumerable<(string Name, string Storage)> FindStates(GrainType type)
    {
        var extra = _extra[type.ToString()!.Split('[')[0]].Select(state => (state.Name, state.Storage));
        return FindClass(type) is { } grain ? FindStates(grain).Concat(extra) : extra;
    }

    private Type? FindClass(GrainType type)
    {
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
    private IEnumerable<(string Name, string Storage)> FindStreamStates(GrainId grain)
    {
        var type = grain.Type.ToString();
        if (type == "pubsubrendezvous")
        {
            var provider = grain.Key.ToString()!.Split('/')[0];
            var hasOwnStorage = host.StorageNames.Contains(provider) || copy.SkippedStorages.Contains(provider);
            yield return ("PubSubRendezvousGrain", hasOwnStorage ? provider : ProviderConstants.DEFAULT_PUBSUB_PROVIDER_NAME);
        }
        else if (type == "stream.checkpoint.configured" && grain.Key.ToString()!.Split('-') is [CheckpointPrefix, var name, ..])
        {
            yield return ("chk", Encoding.UTF8.GetString(Convert.FromBase64String(name)));
        }
    }
}
