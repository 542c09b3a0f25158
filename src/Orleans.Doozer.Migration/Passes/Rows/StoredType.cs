using System.Text;
using System.Text.RegularExpressions;

namespace Orleans.Doozer;

/// <summary>The class that Orleans' JSON serializer has named in a state's <c>$type</c>.</summary>
/// <param name="Name">The class, without its assembly and generic arguments.</param>
/// <param name="Type">The class, or null if this program does not have it.</param>
internal sealed partial record StoredType(string Name, Type? Type)
{
    private const int MaxHeaderBytes = 4_096;

    // Without an assembly, the value is a discriminator of another serializer.
    [GeneratedRegex("""^\s*\{\s*(?:"\$id":\s*"\d+",\s*)?"\$type":\s*"([^"\\]+, [^"\\]+)["]""")]
    private static partial Regex Header { get; }

    /// <summary>Returns the qualified name in a state, or null if it has none.</summary>
    public static string? ReadName(byte[] state)
    {
        var header = Header.Match(Encoding.UTF8.GetString(state, 0, Math.Min(state.Length, MaxHeaderBytes)));
        return header.Success ? header.Groups[1].Value : null;
    }

    public static StoredType Resolve(string qualifiedName)
    {
        var name = qualifiedName.Split(',', '[')[0];
        try
        {
            return new(name, Type.GetType(qualifiedName, throwOnError: false));
        }
        catch (Exception exception) when (exception is IOException or ArgumentException or TypeLoadException)
        {
            // The caller reports a record whose class cannot be loaded.
            return new(name, null);
        }
    }

    /// <summary>Determines whether a declared state can have a value of this class.</summary>
    public bool Fits(DeclaredState state)
    {
        if (state.Type is not { IsGenericParameter: false } declared)
        {
            return true;
        }

        var value = state.IsTransactional ? Type?.GenericTypeArguments.FirstOrDefault() : Type;
        if (declared is not { ContainsGenericParameters: true })
        {
            return declared.IsAssignableFrom(value);
        }

        return !declared.IsGenericType || FindAncestors(value).Any(declared.HasSameMetadataDefinitionAs);
    }

    /// <summary>Returns the argument of a grain's generic parameter, if the class of its state shows it.</summary>
    public Type? FindArgument(DeclaredState state, Type parameter)
    {
        if (state.Type is not { IsGenericType: true } declared || Type?.HasSameMetadataDefinitionAs(declared) != true)
        {
            return null;
        }

        return Type.GenericTypeArguments.ElementAtOrDefault(Array.IndexOf(declared.GetGenericArguments(), parameter));
    }

    private static IEnumerable<Type> FindAncestors(Type? type) =>
        type is null ? [] : [type, .. type.GetInterfaces(), .. FindAncestors(type.BaseType)];
}
