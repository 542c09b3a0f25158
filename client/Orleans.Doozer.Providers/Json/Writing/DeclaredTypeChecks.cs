using System.Collections;
using System.Collections.Concurrent;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Finds the values whose class neither their JSON nor the type of their member or collection reveals.</summary>
internal sealed class DeclaredTypeChecks(GivenSettings settings)
{
    private readonly ConcurrentDictionary<Type, bool> _isUnnamed = [];

    /// <summary>Determines whether a value may be of another class, which no converter of the declared type expects.</summary>
    public bool IsOpen(Type declared) => !declared.IsSealed && settings.FindConverter(declared) is null;

    public void CheckRoot(Type declared, object? state)
    {
        if (state is not null && state.GetType() != declared && IsOpen(declared))
        {
            CheckValue(StateJsonWriter.Current!, declared, state);
        }
    }

    public void CheckValue(StateJsonWriter writer, Type declared, object? value)
    {
        var type = value?.GetType();
        if (type is not null && type != declared && _isUnnamed.GetOrAdd(type, static (key, self) => self.IsUnnamed(key), this))
        {
            writer.Claim(Risk.UnnamedClass, type);
        }
    }

    public Check? FindItemCheck(JsonContainerContract contract, Type item)
    {
        if (contract.ItemConverter is not null || !IsOpen(item) || !(item.IsAbstract || item == typeof(object)))
        {
            return null;
        }

        return (writer, collection) =>
        {
            foreach (var value in ListItems(contract, collection))
            {
                CheckValue(writer, item, value);
            }
        };
    }

    private static IEnumerable ListItems(JsonContainerContract contract, object collection)
    {
        if (contract is JsonDictionaryContract)
        {
            return CollectionKind.Of(collection.GetType())!.ListEntries(collection).Select(entry => entry.Value);
        }

        return (IEnumerable)collection;
    }

    // A primitive in an object comes back as one of JSON's own types, which is a documented exception.
    private bool IsUnnamed(Type type)
    {
        if (settings.IsScalar(type))
        {
            return !type.IsEnum && !type.IsDotNet();
        }

        return settings.FindConverter(type) is { CanWrite: true };
    }
}
