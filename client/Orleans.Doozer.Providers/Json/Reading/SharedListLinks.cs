using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Reads <see cref="Metadata.Shared"/>, and gives members one list again after the whole state was read.</summary>
internal sealed class SharedListLinks(StoredClass type, IContractResolver resolver) : IValueProvider
{
    private const int EntryLength = 3;

    public object? GetValue(object target) => null;

    public void SetValue(object target, object? value)
    {
        foreach (var entry in ((string[])value!).Chunk(EntryLength))
        {
            var member = type.Members.Find(each => each.Name == entry[0]);
            if (member is { CanSet: true } && entry is [_, var id, var firstName])
            {
                StateJsonReader.Current.Finally(() => Link(target, member, FindFirst(id, firstName)));
            }
        }
    }

    // The member keeps its own copy if a later build or an operator has changed one of the two.
    private static void Link(object target, StoredMember member, object? first)
    {
        var own = member.Get(target);
        if (first is null || own?.GetType() != first.GetType() || !CollectionKind.HaveSameItems(own, first))
        {
            return;
        }

        if (member.Field is { } field)
        {
            field.SetValue(target, first);
            return;
        }

        member.Set(target, first);
    }

    private object? FindFirst(string id, string name)
    {
        if (StateJsonReader.Current.FindObject(id) is not { } owner)
        {
            return null;
        }

        var contract = resolver.ResolveContract(owner.GetType()) as JsonObjectContract;
        var property = contract?.Properties.GetClosestMatchProperty(name);
        return property is { Readable: true } ? property.ValueProvider!.GetValue(owner) : null;
    }
}
