namespace Orleans.Doozer;

/// <summary>Decides from its interfaces which keys a grain class can have. An unknown class can have any key.</summary>
internal static class KeyKinds
{
    public static bool HasStringKey(Type? grain) =>
        Is<IGrainWithStringKey>(grain) || !(HasGuidKey(grain) || HasIntegerKey(grain));

    /// <summary>Determines whether Orleans' grain factory can create an ID for a class.</summary>
    public static bool Accepts(Type? grain, GrainId id)
    {
        if (HasStringKey(grain))
        {
            return true;
        }

        // The overloads that take a Type accept an extension even for a class without a compound key.
        if (id.TryGetGuidKey(out var guid, out var extension))
        {
            return HasGuidKey(grain) && id.Key == GrainIdKeyExtensions.CreateGuidKey(guid, extension);
        }

        return HasIntegerKey(grain) && id.TryGetIntegerKey(out var number, out extension)
            && id.Key == GrainIdKeyExtensions.CreateIntegerKey(number, extension);
    }

    private static bool HasGuidKey(Type? grain) => Is<IGrainWithGuidKey>(grain) || Is<IGrainWithGuidCompoundKey>(grain);

    private static bool HasIntegerKey(Type? grain) => Is<IGrainWithIntegerKey>(grain) || Is<IGrainWithIntegerCompoundKey>(grain);

    private static bool Is<TInterface>(Type? grain) => typeof(TInterface).IsAssignableFrom(grain);
}
