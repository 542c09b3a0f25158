namespace Orleans.Doozer;

/// <summary>The serialized form of a <see cref="Glob"/>.</summary>
[GenerateSerializer, Immutable, Alias("doozer.GlobSurrogate")]
internal readonly record struct GlobSurrogate([property: Id(0)] string Pattern);

/// <summary>The serialized form of a <see cref="LockTarget"/>.</summary>
[GenerateSerializer, Immutable, Alias("doozer.LockTargetSurrogate")]
internal readonly record struct LockTargetSurrogate(
    [property: Id(0)] string Name, [property: Id(1)] bool IsShared, [property: Id(2)] int? Places);

/// <summary>Serializes types by their constructor arguments, so that stored data does not depend on derived fields.</summary>
[RegisterConverter]
internal sealed class SurrogateConverter : IConverter<Glob, GlobSurrogate>, IConverter<LockTarget, LockTargetSurrogate>
{
    public Glob ConvertFromSurrogate(in GlobSurrogate surrogate) => new(surrogate.Pattern);

    public GlobSurrogate ConvertToSurrogate(in Glob value) => new(value.Pattern);

    public LockTarget ConvertFromSurrogate(in LockTargetSurrogate surrogate) =>
        new(surrogate.Name, surrogate.IsShared, surrogate.Places);

    public LockTargetSurrogate ConvertToSurrogate(in LockTarget value) => new(value.Name, value.IsShared, value.Places);
}
