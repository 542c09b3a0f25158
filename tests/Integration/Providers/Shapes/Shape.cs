using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests.Shapes;

/// <summary>A kind of state, and a generator of its values.</summary>
/// <param name="OrleansKeepsIt">Whether Orleans' own settings return every generated value unchanged.</param>
internal abstract record Shape(string Name, bool OrleansKeepsIt)
{
    public static Shape Kept<T>(string name, Func<Values, T> create) => new Typed<T>(name, OrleansKeepsIt: true, create);

    public static Shape Lost<T>(string name, Func<Values, T> create) => new Typed<T>(name, OrleansKeepsIt: false, create);

    public abstract object? Create(Values values);

    public abstract BinaryData Write(IGrainStorageSerializer serializer, object? state);

    public abstract object? Read(IGrainStorageSerializer serializer, BinaryData json);

    private sealed record Typed<T>(string Name, bool OrleansKeepsIt, Func<Values, T> Generate) : Shape(Name, OrleansKeepsIt)
    {
        public override object? Create(Values values) => Generate(values);

        public override BinaryData Write(IGrainStorageSerializer serializer, object? state) => serializer.Serialize((T?)state);

        public override object? Read(IGrainStorageSerializer serializer, BinaryData json) => serializer.Deserialize<T>(json);
    }
}
