namespace Orleans.Doozer.StateSerialization;

/// <summary>The names in a state's JSON that are not members. They are stored format.</summary>
internal static class Metadata
{
    public const string Id = "$id";
    public const string Type = "$type";
    public const string Values = "$values";

    /// <summary>A reference. With the value null, after the root's <c>$type</c>, it marks a file that omits no member.</summary>
    /// <remarks>
    /// Json.NET ignores a null reference in objects, dictionaries and lists alike. Any other name would become an entry of
    /// a dictionary or of extension data, which Orleans' serializer would then write back.
    /// </remarks>
    public const string Reference = "$ref";

    /// <summary>Lists the members of an object that have their type's default value, and cannot be written with it.</summary>
    public const string Defaults = "$defaults";

    /// <summary>Separates the new ID of an object that is written again from its first ID, as in <c>9=5</c>.</summary>
    public const char Repeats = '=';
}
