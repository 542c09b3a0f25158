using System.Collections;
using System.Runtime.Serialization;
using Newtonsoft.Json.Linq;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Gives one object the values that are read for its members.</summary>
internal sealed class ObjectRead(
    StateJsonReader reader, StoredClass type, object target, InitialValues? initial, bool isConstructed)
{
    private static readonly object Null = new();

    private readonly bool _waitsForConstructor = !isConstructed;

    // An element is null for a member that is missing, or whose value needs nothing more.
    private object?[]? _values;
    private List<(string Name, object? Value)>? _extensionData;
    private bool _offersInitialValue;

    public object Target => target;

    public bool IsConstructed { get; private set; } = isConstructed;

    /// <summary>Gets the member that is being read.</summary>
    public StoredMember? Member { get; private set; }

    public void Begin(StoredMember member, bool mayReuse)
    {
        Member = member;
        _offersInitialValue = mayReuse && IsConstructed;
    }

    /// <summary>Returns a read into the current member's initial object, if that is this object's own.</summary>
    public ObjectRead? ReuseObject(StoredClass stored)
    {
        if (TakeInitialValue(stored.Type) is not { } value || !IsBetterThanNew(stored) || !TryOwn(value))
        {
            return null;
        }

        return new(reader, stored, value, initial!.Of(Member!), isConstructed: true);
    }

    /// <summary>Returns the current member's initial collection if that is this object's own, or one with its comparer.</summary>
    public object? ReuseCollection(Type stored, CollectionKind kind)
    {
        if (TakeInitialValue(stored) is not { } value)
        {
            return null;
        }

        if (kind.IsMutable(value) && TryOwn(value))
        {
            return value;
        }

        return kind.CreateWithComparerOf(value);
    }

    public void Set(StoredMember member, object? value)
    {
        _offersInitialValue = false;
        var waits = MustWait(member, value);
        if (waits || type.HasCode || type.HasValuesIfNew)
        {
            _values ??= new object?[type.Members.Count];
            _values[member.Index] = value ?? Null;
        }

        if (!waits)
        {
            Assign(member, value);
        }
    }

    public void SetExtensionData(string name, object? value)
    {
        _extensionData ??= [];
        _extensionData.Add((name, value));
    }

    /// <summary>Assigns the scalars so far, because a member refers back to the object, and may need its hash code.</summary>
    public void ShowScalars()
    {
        if (IsConstructed)
        {
            return;
        }

        foreach (var member in type.Members)
        {
            if (member.IsScalar && TryGet(member, out var value))
            {
                SetField(member, value);
            }
        }
    }

    public void Complete(StreamingContext context)
    {
        Member = null;
        if (type.HasValuesIfNew && reader.IsMarked)
        {
            AddNewMembers();
        }

        if (!IsConstructed)
        {
            Construct(context);
        }

        if (_values is not null)
        {
            AssignWaitingValues(zeros: false);
            AssignWaitingValues(zeros: true);
            UndoChangesByCode();
        }

        foreach (var (name, value) in _extensionData ?? [])
        {
            type.Given.ExtensionDataSetter!(target, name, value);
        }
    }

    // A constructor that receives every member also restores what it derives from them.
    private static bool IsBetterThanNew(StoredClass stored) =>
        !stored.Type.IsValueType
        && (stored.Constructor is not { MatchesAll: true } constructor
            || Array.TrueForAll(constructor.Arguments, argument => argument.Given.Writable));

    private static bool HasSameItems(object first, object second) =>
        ((IEnumerable)first).Cast<object>().SequenceEqual(((IEnumerable)second).Cast<object>());

    private object? TakeInitialValue(Type stored)
    {
        if (!_offersInitialValue)
        {
            return null;
        }

        _offersInitialValue = false;
        var value = Member!.Get(target);
        return value?.GetType() == stored ? value : null;
    }

    private bool TryOwn(object value) => initial?.Of(Member!).IsUnshared == true && reader.TryUse(value);

    private bool MustWait(StoredMember member, object? value)
    {
        if (_waitsForConstructor)
        {
            return true;
        }

        // A zero is not passed to code unless it is needed, and a view may show its items once all members are read.
        return (member.HasCustomSetter && member.IsZero(value)) || member is { Kind: MemberKind.Restored, IsScalar: false };
    }

    private bool TryGet(StoredMember member, out object? value)
    {
        var stored = _values?[member.Index];
        value = ReferenceEquals(stored, Null) ? null : stored;
        return stored is not null;
    }

    private void AddNewMembers()
    {
        foreach (var member in type.Members)
        {
            if (member.ValueIfNew is { } value && !TryGet(member, out _) && (!IsConstructed || type.Type.IsValueType))
            {
                Set(member, value);
            }
        }
    }

    private void Construct(StreamingContext context)
    {
        var members = type.Constructor!.Arguments;
        var arguments = new object?[members.Length];
        for (var i = 0; i < members.Length; i++)
        {
            TryGet(members[i], out arguments[i]);
        }

        type.Constructor.Invoke(target, arguments);
        IsConstructed = true;
        foreach (var callback in type.Given.OnDeserializingCallbacks)
        {
            callback(target, context);
        }
    }

    private void AssignWaitingValues(bool zeros)
    {
        foreach (var member in type.Members)
        {
            if (_waitsForConstructor && member.Parameter is not null)
            {
                continue;
            }

            if (TryGet(member, out var value) && member.IsZero(value) == zeros && MustWait(member, value))
            {
                Assign(member, value);
            }
        }
    }

    private void Assign(StoredMember member, object? value)
    {
        if (member.HasCustomSetter && member.IsZero(value) && (!member.Given.Readable || member.IsZero(member.Get(target))))
        {
            return;
        }

        if (member.IsScalar || value is null || !member.Given.Readable)
        {
            member.Set(target, value);
            return;
        }

        // A setter may pass the value on to another member, whose read must then not fill it.
        if (member.HasCustomSetter)
        {
            reader.TryUse(value);
        }

        var current = Peek(member, value);
        if (current is null || !TryKeep(member, current, value))
        {
            member.Set(target, WithComparerOf(current, value));
        }
    }

    // A getter with code is called only where Json.NET calls it too, because it may need members that are not yet read.
    private object? Peek(StoredMember member, object value)
    {
        if (member.HasCustomSetter && member.Field is null && (_waitsForConstructor || value is ValueType))
        {
            return null;
        }

        return member.Get(target);
    }

    private bool TryKeep(StoredMember member, object current, object value)
    {
        if (ReferenceEquals(current, value))
        {
            return true;
        }

        if (current is ValueType || CollectionKind.Of(current.GetType()) is not { } kind)
        {
            return member.Kind == MemberKind.Restored && HoldsNothing(current, value);
        }

        if (!kind.IsMutable(current))
        {
            return member.Kind == MemberKind.Restored && value is IEnumerable && HasSameItems(current, value);
        }

        var isOwn = member.Kind == MemberKind.Filled || (_waitsForConstructor && IsOwnAfterConstructor(member));
        if (isOwn && current.GetType() == value.GetType() && reader.TryUse(current))
        {
            kind.Fill(current, value);
            return true;
        }

        return false;
    }

    private static bool IsOwnAfterConstructor(StoredMember member) =>
        member is { Kind: MemberKind.Restored, IsCreatedByConstructor: true };

    // This is a lock or a helper, whose initial instance may know more than a new one.
    private bool HoldsNothing(object current, object value)
    {
        if (current.GetType() == typeof(object))
        {
            return value is JObject { Count: 0 };
        }

        return current.GetType() == value.GetType() && type.HoldsNothing(value.GetType());
    }

    private static object WithComparerOf(object? current, object value)
    {
        if (current?.GetType() != value.GetType() || CollectionKind.Of(value.GetType()) is not { HasComparer: true } kind)
        {
            return value;
        }

        return kind.AdoptComparer(current, value);
    }

    // A constructor or a setter may have converted a value, added an item, or counted the read as a change.
    private void UndoChangesByCode()
    {
        if (!type.HasCode)
        {
            return;
        }

        foreach (var member in type.Members)
        {
            if (member.Field is null || !TryGet(member, out var value))
            {
                continue;
            }

            if (member.IsScalar || value is null or ValueType)
            {
                SetField(member, value);
                continue;
            }

            var current = member.Field.GetValue(target);
            if (!IsCopy(current, value))
            {
                SetField(member, WithComparerOf(current, value));
            }
        }
    }

    // A copy is kept, because the code may have given it a comparer or an owner.
    private static bool IsCopy(object? current, object value)
    {
        if (current is IEnumerable && value is IEnumerable && !ReferenceEquals(current, value))
        {
            return CollectionKind.Count(current) == CollectionKind.Count(value);
        }

        return current is not null;
    }

    // The value has the type of the parameter or property, which may be wider than the field's.
    private void SetField(StoredMember member, object? value)
    {
        if (member.Field is { } field && (value is null || field.FieldType.IsInstanceOfType(value)))
        {
            field.SetValue(target, value);
        }
    }
}
