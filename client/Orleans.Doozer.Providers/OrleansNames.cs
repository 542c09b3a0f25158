namespace Orleans.Doozer;

/// <summary>Escapes Orleans names for use in paths. A name can have any characters and any length, but a path cannot.</summary>
internal static class OrleansNames
{
    /// <summary>The maximum length of an escaped name, in characters. Five such names fit in a path.</summary>
    public const int MaxLength = 200;

    public static string Of(GrainId grain) => DoozerPath.Escape(grain.ToString(), MaxLength);
}
