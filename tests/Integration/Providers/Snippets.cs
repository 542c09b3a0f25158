using Microsoft.Extensions.DependencyInjection;
using Newtonsoft.Json.Serialization;
using Orleans.Serialization;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>The manual's code for renaming a state class, which <see cref="StateClassTests"/> runs.</summary>
internal static class Snippets
{
    public static void KeepStoredName(ISiloBuilder silo)
    {
        var current = $"{typeof(Preferences).FullName}, {typeof(Preferences).Assembly.GetName().Name}";
        silo.Services.PostConfigure<OrleansJsonSerializerOptions>(json => json.JsonSerializerSettings.SerializationBinder =
            new StoredName(json.JsonSerializerSettings.SerializationBinder!, stored: "Shop.Prefs, Shop", current));
    }
}

/// <summary>Stores a class under its former name, also in lists and arrays.</summary>
public sealed class StoredName(ISerializationBinder inner, string stored, string current) : ISerializationBinder
{
    public Type BindToType(string? assemblyName, string typeName) =>
        inner.BindToType(null, Rename($"{typeName}, {assemblyName}", stored, current));

    public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
    {
        inner.BindToName(serializedType, out var assembly, out var name);
        (assemblyName, typeName) = (null, Rename($"{name}, {assembly}", current, stored));
    }

    private static string Rename(string text, string from, string to) =>
        text.Replace(from, to).Replace(from.Replace(",", "[],"), to.Replace(",", "[],"));
}
