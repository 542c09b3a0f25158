using System.Reflection;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Tells the application's types from those of .NET and Orleans, whose nonpublic members are never touched.</summary>
internal static class TypeOrigin
{
    public const BindingFlags Declared =
        BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly;

    public static bool IsDotNet(this Type type) => IsMicrosofts(type, "System.") || IsMicrosofts(type, "Microsoft.");

    public static bool IsOrleans(this Type type) => IsMicrosofts(type, "Orleans.");

    public static bool IsApplications(this Type type) => !type.IsDotNet() && !type.IsOrleans();

    /// <summary>Returns a class and its base classes as far as they are the application's, starting with the base.</summary>
    public static List<Type> ListOwnLevels(this Type type)
    {
        List<Type> levels = [];
        for (var level = type; level is not null && level.IsApplications(); level = level.BaseType)
        {
            levels.Insert(0, level);
        }

        return levels;
    }

    /// <summary>Returns the name of a type as C# spells it, without namespaces.</summary>
    public static string Spell(this Type type)
    {
        if (!type.IsGenericType)
        {
            return type.Name;
        }

        return $"{type.Name.Split('`')[0]}<{string.Join(", ", type.GetGenericArguments().Select(Spell))}>";
    }

    private static bool IsMicrosofts(Type type, string prefix) =>
        type.Assembly.FullName?.StartsWith(prefix, StringComparison.Ordinal) == true
        && type.Assembly.GetCustomAttribute<AssemblyCompanyAttribute>()?.Company.Contains("Microsoft") == true;
}
