using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Corrects copies of the contracts of the application's resolver, which Orleans keeps using unchanged.</summary>
/// <remarks>A contract caches the contracts of its members and items, so two resolvers must not share one that has any.</remarks>
internal abstract class CopyingResolver : DefaultContractResolver
{
    protected CopyingResolver(JsonSerializer serializer)
    {
        Settings = new(serializer);
        NamingStrategy = (Settings.Resolver as DefaultContractResolver)?.NamingStrategy;
    }

    protected GivenSettings Settings { get; }

    protected abstract void Correct(JsonObjectContract contract, JsonObjectContract given);

    /// <summary>Corrects the contract of a list or a dictionary.</summary>
    protected abstract void Correct(JsonContainerContract contract, Type? itemType);

    protected override JsonContract CreateContract(Type objectType) => Settings.Resolver.ResolveContract(objectType) switch
    {
        JsonObjectContract given => CopyObject(given),
        JsonArrayContract given => CopyList(given),
        JsonDictionaryContract given => CopyDictionary(given),
        JsonDynamicContract => CreateDynamicContract(objectType),
        var given => given,
    };

    // Json.NET's own converters ask for the names that they write.
    protected override string ResolvePropertyName(string propertyName) =>
        (Settings.Resolver as DefaultContractResolver)?.GetResolvedPropertyName(propertyName) ?? propertyName;

    protected static JsonProperty Copy(JsonProperty given)
    {
        var copy = new JsonProperty
        {
            PropertyName = given.PropertyName,
            UnderlyingName = given.UnderlyingName,
            DeclaringType = given.DeclaringType,
            PropertyType = given.PropertyType,
            AttributeProvider = given.AttributeProvider,
            ValueProvider = given.ValueProvider,
            Converter = given.Converter,
            Order = given.Order,
            Ignored = given.Ignored,
            Readable = given.Readable,
            Writable = given.Writable,
            HasMemberAttribute = given.HasMemberAttribute,
            IsReference = given.IsReference,
            NullValueHandling = given.NullValueHandling,
            DefaultValueHandling = given.DefaultValueHandling,
            ReferenceLoopHandling = given.ReferenceLoopHandling,
            ObjectCreationHandling = given.ObjectCreationHandling,
            TypeNameHandling = given.TypeNameHandling,
            ShouldSerialize = given.ShouldSerialize,
            ShouldDeserialize = given.ShouldDeserialize,
            GetIsSpecified = given.GetIsSpecified,
            SetIsSpecified = given.SetIsSpecified,
            ItemConverter = given.ItemConverter,
            ItemIsReference = given.ItemIsReference,
            ItemTypeNameHandling = given.ItemTypeNameHandling,
            ItemReferenceLoopHandling = given.ItemReferenceLoopHandling,
        };
        if (given.IsRequiredSpecified)
        {
            copy.Required = given.Required;
        }

        if (given.DefaultValue is not null)
        {
            copy.DefaultValue = given.DefaultValue;
        }

        return copy;
    }

    private JsonObjectContract CopyObject(JsonObjectContract given)
    {
        var contract = new JsonObjectContract(given.UnderlyingType)
        {
            MemberSerialization = given.MemberSerialization,
            MissingMemberHandling = given.MissingMemberHandling,
            ItemRequired = given.ItemRequired,
            ItemNullValueHandling = given.ItemNullValueHandling,
            ExtensionDataGetter = given.ExtensionDataGetter,
            ExtensionDataSetter = given.ExtensionDataSetter,
            ExtensionDataValueType = given.ExtensionDataValueType,
            ExtensionDataNameResolver = given.ExtensionDataNameResolver,
        };
        CopyContainer(given, contract);
        Correct(contract, given);
        return contract;
    }

    private JsonArrayContract CopyList(JsonArrayContract given)
    {
        var contract = new JsonArrayContract(given.UnderlyingType) { HasParameterizedCreator = given.HasParameterizedCreator };
        if (given.OverrideCreator is not null)
        {
            contract.OverrideCreator = given.OverrideCreator;
        }

        CopyContainer(given, contract);
        Correct(contract, contract.CollectionItemType);
        return contract;
    }

    private JsonDictionaryContract CopyDictionary(JsonDictionaryContract given)
    {
        var contract = new JsonDictionaryContract(given.UnderlyingType)
        {
            HasParameterizedCreator = given.HasParameterizedCreator,
            OverrideCreator = given.OverrideCreator,
            DictionaryKeyResolver = given.DictionaryKeyResolver,
        };
        CopyContainer(given, contract);
        Correct(contract, contract.DictionaryValueType);
        return contract;
    }

    private void CopyContainer(JsonContainerContract given, JsonContainerContract copy)
    {
        copy.CreatedType = given.CreatedType;
        copy.Converter = Settings.FindConverter(given.UnderlyingType);
        copy.IsReference = given.IsReference;
        copy.DefaultCreator = given.DefaultCreator;
        copy.DefaultCreatorNonPublic = given.DefaultCreatorNonPublic;
        copy.ItemConverter = given.ItemConverter;
        copy.ItemIsReference = given.ItemIsReference;
        copy.ItemReferenceLoopHandling = given.ItemReferenceLoopHandling;
        copy.ItemTypeNameHandling = given.ItemTypeNameHandling;
        Add(given.OnSerializingCallbacks, copy.OnSerializingCallbacks);
        Add(given.OnSerializedCallbacks, copy.OnSerializedCallbacks);
        Add(given.OnDeserializingCallbacks, copy.OnDeserializingCallbacks);
        Add(given.OnDeserializedCallbacks, copy.OnDeserializedCallbacks);
        Add(given.OnErrorCallbacks, copy.OnErrorCallbacks);

        static void Add<T>(IList<T> callbacks, IList<T> target)
        {
            foreach (var callback in callbacks)
            {
                target.Add(callback);
            }
        }
    }
}
