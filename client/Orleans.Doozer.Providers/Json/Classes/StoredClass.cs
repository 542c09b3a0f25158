using System.Reflection;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>Decides how each member of a class or struct is written and restored.</summary>
internal sealed class StoredClass
{
    private readonly GivenSettings _settings;

    public StoredClass(JsonObjectContract given, GivenSettings settings)
    {
        _settings = settings;
        Given = given;
        Type = Nullable.GetUnderlyingType(given.UnderlyingType) ?? given.UnderlyingType;
        Members = MemberFinder.Find(given, Type);
        Constructor = StoredConstructor.Bind(given, Type, Members, settings);
        if (Constructor is null)
        {
            StoredConstructor.BindDefaults(Type, Members);
            Create = FindCreator(given);
        }

        if (Create is { } create)
        {
            Initial = new(() => (create(), create()));
        }

        var isStrict = (given.MissingMemberHandling ?? settings.Serializer.MissingMemberHandling) == MissingMemberHandling.Error;
        AllowsMetadata = !isStrict && given.ExtensionDataSetter is null;
        foreach (var (index, member) in Members.Index())
        {
            member.Index = index;
            Complete(member);
        }

        FindFilledMembers();
        HasCode = Constructor is not null || Members.Exists(member => member.HasCustomSetter);
        HasValuesIfNew = Members.Exists(member => member.ValueIfNew is not null);
    }

    public Type Type { get; }

    public JsonObjectContract Given { get; }

    public List<StoredMember> Members { get; }

    public StoredConstructor? Constructor { get; }

    /// <summary>Gets the function that creates an instance without arguments, if that is how the class is read.</summary>
    public Func<object>? Create { get; }

    public InitialValues? Initial { get; }

    /// <summary>Gets a value indicating whether Orleans' serializer ignores names that are not members here.</summary>
    public bool AllowsMetadata { get; }

    /// <summary>Gets a value indicating whether a constructor or a setter can change a value that was read.</summary>
    public bool HasCode { get; }

    public bool HasValuesIfNew { get; }

    /// <summary>Determines whether the class of a member's value has no member that a read restores.</summary>
    public bool HoldsNothing(Type value) =>
        _settings.Serializer.ContractResolver.ResolveContract(value) is JsonObjectContract { Converter: null } contract
        && !contract.Properties.Any(property => property is { Readable: true, Writable: true, Ignored: false });

    /// <summary>Returns the fields that a getter uses, and that no stored member accounts for.</summary>
    public HashSet<FieldInfo> FindUnstoredFields(StoredMember member) => FindFieldsBehind(member, _ => true);

    /// <summary>Determines whether the flag by which Json.NET omits a member is itself stored, so that it must omit nothing.</summary>
    public bool StoresFlagOf(StoredMember member) =>
        Members.Exists(flag => flag.Given.UnderlyingName == $"{member.Given.UnderlyingName}Specified");

    /// <summary>Determines whether the application has left it to Orleans' defaults to omit a member's zero.</summary>
    public bool CorrectsZero(StoredMember member)
    {
        if (member.Kind is MemberKind.Computed or MemberKind.Filled)
        {
            return false;
        }

        var isAtDefault = _settings.CorrectsDefaults && member.Given.DefaultValueHandling is null;
        if (member.Zero is not null)
        {
            return isAtDefault;
        }

        // Each of the two settings omits a null.
        var defaults = member.Given.DefaultValueHandling ?? _settings.Serializer.DefaultValueHandling;
        var nulls = member.Given.NullValueHandling ?? Given.ItemNullValueHandling;
        return (isAtDefault || defaults == DefaultValueHandling.Include) && nulls != NullValueHandling.Ignore;
    }

    private static Func<object>? FindCreator(JsonObjectContract given)
    {
        if (given is { OverrideCreator: { } create, CreatorParameters.Count: 0 })
        {
            return () => create();
        }

        return given.DefaultCreator;
    }

    private static bool IsDeclaredNotNull(StoredMember member) => member.Info switch
    {
        PropertyInfo property => new NullabilityInfoContext().Create(property).ReadState == NullabilityState.NotNull,
        FieldInfo field => new NullabilityInfoContext().Create(field).ReadState == NullabilityState.NotNull,
        _ => false,
    };

    private void Complete(StoredMember member)
    {
        var converter = member.Given.Converter ?? member.Parameter?.Converter ?? Given.ItemConverter;
        member.HasConverter = (converter ?? _settings.FindConverter(member.Type)) is not null;
        member.IsScalar = _settings.IsScalar(member.Type);
        member.ListsZero = CorrectsZero(member) && member.Given.Readable && NeedsList(member);
        if (Constructor is not null && member is { Parameter: null, IsScalar: false, Field: { } field })
        {
            member.IsCreatedByConstructor = MethodBodies.IsCreatedByConstructors(field);
        }

        // A stored zero must never be taken for a new member.
        if (member.Given.Readable && !IsAlwaysWritten(member))
        {
            member.ValueIfNew = null;
        }
    }

    private bool NeedsList(StoredMember member)
    {
        var required = member.Given.IsRequiredSpecified ? member.Given.Required : Given.ItemRequired;
        if (required is Required.Always or Required.AllowNull)
        {
            return false;
        }

        // Converters and structs have never been given a zero, and many fail on it. Orleans' converters even fail on null.
        if (member.HasConverter || (required == Required.DisallowNull && member.Zero is null))
        {
            return true;
        }

        if (member.Zero is not null)
        {
            return _settings.Resolver.ResolveContract(member.Type) is not JsonPrimitiveContract;
        }

        // A plain null may be from a build in which the member was nullable, and then leaves the initial value.
        return AllowsMetadata && IsDeclaredNotNull(member);
    }

    private bool IsAlwaysWritten(StoredMember member)
    {
        if (member.Given.ShouldSerialize is not null || member.Given.GetIsSpecified is not null)
        {
            return false;
        }

        if (CorrectsZero(member))
        {
            return AllowsMetadata || !member.ListsZero;
        }

        var serializer = _settings.Serializer;
        var nulls = member.Given.NullValueHandling ?? Given.ItemNullValueHandling ?? serializer.NullValueHandling;
        return !(member.Given.DefaultValueHandling ?? serializer.DefaultValueHandling).HasFlag(DefaultValueHandling.Ignore)
            && (member.Zero is not null || nulls == NullValueHandling.Include);
    }

    private void FindFilledMembers()
    {
        foreach (var member in Members.FindAll(member => member is { Kind: MemberKind.Computed, IsScalar: false }))
        {
            if (IsOnlyRoute(member) && CanBeFilled(member))
            {
                member.IsRedundant = FindUnstoredFields(member).Count == 0;
                member.Kind = MemberKind.Filled;
            }
        }
    }

    // The code of .NET and Orleans is not examined, so their getters are filled as Json.NET fills them.
    private bool IsOnlyRoute(StoredMember member) =>
        member.Info?.DeclaringType!.IsApplications() != true
        || FindFieldsBehind(member, other => other.Kind != MemberKind.Added).Count > 0;

    private bool CanBeFilled(StoredMember member)
    {
        if (Initial is null)
        {
            return CollectionKind.Of(member.Type) is { HasAdd: true };
        }

        // A getter that returns a new copy each time leads nowhere.
        var initial = Initial.Of(member);
        return initial.IsUnshared
            && _settings.IsFillable(initial.Sample)
            && ReferenceEquals(initial.Sample, member.Get(Initial.Sample!));
    }

    private HashSet<FieldInfo> FindFieldsBehind(StoredMember member, Func<StoredMember, bool> counts)
    {
        var fields = MethodBodies.FindUsedFields((member.Info as PropertyInfo)?.GetMethod);
        foreach (var other in Members.Where(each => each.Kind is not (MemberKind.Computed or MemberKind.Filled)).Where(counts))
        {
            fields.Remove(other.Field!);
            fields.ExceptWith(MethodBodies.FindAssignedFields((other.Info as PropertyInfo)?.SetMethod));
        }

        return fields;
    }
}
