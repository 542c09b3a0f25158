using System.Reflection;
using System.Runtime.CompilerServices;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>How a member gets its value back.</summary>
internal enum MemberKind
{
    /// <summary>Orleans' serializer sets it too, or passes it to the constructor.</summary>
    Settable,

    /// <summary>Orleans' serializer writes it, but cannot set it. A nonpublic setter or a field does.</summary>
    Restored,

    /// <summary>Orleans' serializer omits it, although it has an <c>[Id]</c>.</summary>
    Added,

    /// <summary>Its getter leads to a mutable value that no other member restores, and which a read therefore fills.</summary>
    Filled,

    /// <summary>It is written for people and tools, and is not read.</summary>
    Computed,
}

/// <summary>A member of a class in a state's JSON.</summary>
internal sealed class StoredMember(Type owner, JsonProperty given, MemberInfo? info)
{
    private readonly object? _zero = CreateZero(given.PropertyType!);

    public Type Owner => owner;

    public JsonProperty Given => given;

    public MemberInfo? Info => info;

    public string Name => given.PropertyName!;

    public Type Type => given.PropertyType!;

    /// <summary>Gets the value that the member's type has by default.</summary>
    public object? Zero => _zero;

    public int Index { get; set; }

    public MemberKind Kind { get; set; }

    /// <summary>Gets or sets the field that holds exactly the member's value, if one is known.</summary>
    public FieldInfo? Field { get; set; }

    /// <summary>Gets or sets the setter. Without one, a read assigns the field.</summary>
    public IValueProvider? Setter { get; set; }

    /// <summary>Gets or sets a value indicating whether the setter has code, which may check or change any member.</summary>
    public bool HasCustomSetter { get; set; }

    /// <summary>Gets or sets the constructor's parameter that receives the value.</summary>
    public JsonProperty? Parameter { get; set; }

    /// <summary>Gets or sets the value for a marked file that lacks the member: the default of its parameter.</summary>
    public object? ValueIfNew { get; set; }

    public bool IsScalar { get; set; }

    public bool HasConverter { get; set; }

    /// <summary>Gets or sets a value indicating whether <see cref="Metadata.Defaults"/> stands for its zero.</summary>
    public bool ListsZero { get; set; }

    /// <summary>Gets or sets a value indicating whether other members store the fields behind a filled member.</summary>
    public bool IsRedundant { get; set; }

    /// <summary>Gets or sets a value indicating whether the value after a parameterized constructor is unshared.</summary>
    public bool IsCreatedByConstructor { get; set; }

    public bool CanSet => Setter is not null || Field is not null;

    public object? Get(object target) => given.ValueProvider!.GetValue(target);

    public void Set(object target, object? value)
    {
        if (Setter is not null)
        {
            Setter.SetValue(target, value);
            return;
        }

        Field?.SetValue(target, value);
    }

    // A struct's own Equals may ignore some fields.
    public bool IsZero(object? value) => RuntimeHelpers.Equals(value, _zero);

    public override string ToString() => $"{owner.Spell()}.{given.UnderlyingName ?? Name}";

    private static object? CreateZero(Type type)
    {
        if (!type.IsValueType || type.IsByRefLike || Nullable.GetUnderlyingType(type) is not null)
        {
            return null;
        }

        return RuntimeHelpers.GetUninitializedObject(type);
    }
}
