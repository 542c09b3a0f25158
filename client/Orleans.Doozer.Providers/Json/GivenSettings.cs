using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>What the application's settings specify, and which of them are still at Orleans' default.</summary>
internal sealed class GivenSettings(JsonSerializer serializer)
{
    public IContractResolver Resolver { get; } = serializer.ContractResolver;

    /// <summary>Gets the serializer, whose resolver, binder and reference resolver are no longer the application's.</summary>
    public JsonSerializer Serializer => serializer;

    public bool CorrectsDefaults => serializer.DefaultValueHandling == DefaultValueHandling.Ignore;

    public bool CorrectsTypeNames => serializer.TypeNameHandling == TypeNameHandling.All;

    /// <summary>Returns the converter that Json.NET chooses for a type.</summary>
    public JsonConverter? FindConverter(Type type)
    {
        var contract = Resolver.ResolveContract(type);
        return contract.Converter
            ?? serializer.Converters.FirstOrDefault(converter => converter.CanConvert(type))
            ?? contract.InternalConverter;
    }

    /// <summary>Determines whether a type is written as one number, string or Boolean.</summary>
    public bool IsScalar(Type type) => Resolver.ResolveContract(type) is JsonPrimitiveContract or JsonStringContract;

    /// <summary>Determines whether Orleans' serializer reads into a member's initial value, instead of replacing it.</summary>
    public bool IsFillable(object? value)
    {
        if (value is null or ValueType)
        {
            return false;
        }

        return CollectionKind.Of(value.GetType())?.IsMutable(value)
            ?? Resolver.ResolveContract(value.GetType()) is JsonObjectContract;
    }
}
