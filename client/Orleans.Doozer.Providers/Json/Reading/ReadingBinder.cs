using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Notes the classes that the application's binder resolves.</summary>
internal sealed class ReadingBinder(ISerializationBinder given) : ISerializationBinder
{
    // Orleans' serializer stores a collection expression under the name of a class that the compiler has generated.
    private const string CollectionExpression = "<>z__ReadOnly";

    public Type BindToType(string? assemblyName, string typeName)
    {
        if (typeName.StartsWith(CollectionExpression, StringComparison.Ordinal) && typeName.Contains('['))
        {
            assemblyName = typeof(List<>).Assembly.GetName().Name;
            typeName = typeof(List<>).FullName + typeName[typeName.IndexOf('[')..];
        }

        var type = given.BindToType(assemblyName, typeName);
        StateJsonReader.Current.Classes.Add(type);
        return type;
    }

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName) =>
        given.BindToName(serializedType, out assemblyName, out typeName);
}
