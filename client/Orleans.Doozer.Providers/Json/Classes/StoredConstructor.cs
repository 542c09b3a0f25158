using System.Reflection;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>The parameterized constructor that Json.NET has chosen for a class, and the members that it receives.</summary>
/// <remarks>
/// It runs on an object that already exists, after its members were read. A member can therefore refer back to the
/// object, and a stored null can be told from a missing member. Json.NET's own call allows neither.
/// </remarks>
internal sealed class StoredConstructor
{
    private readonly MethodInvoker _invoker;

    private StoredConstructor(ConstructorInfo constructor, StoredMember[] arguments)
    {
        _invoker = MethodInvoker.Create(constructor);
        Arguments = arguments;
    }

    /// <summary>Gets a member for each parameter. One that is not readable stands for a parameter that matches none.</summary>
    public StoredMember[] Arguments { get; }

    public bool MatchesAll => Array.TrueForAll(Arguments, argument => argument.Given.Readable);

    /// <summary>Returns a class's constructor, if Json.NET uses one, and binds the members to its parameters.</summary>
    public static StoredConstructor? Bind(JsonObjectContract given, Type type, List<StoredMember> members, GivenSettings settings)
    {
        var types = given.CreatorParameters.Select(parameter => parameter.PropertyType!).ToArray();
        if (!IsUsed(given, settings) || type.GetConstructor(TypeOrigin.Declared, types) is not { } constructor)
        {
            return null;
        }

        var parameters = constructor.GetParameters();
        return new(constructor, [.. given.CreatorParameters.Select((each, i) => Bind(type, each, parameters[i], members))]);
    }

    /// <summary>Gives the members of a positional record struct their defaults, because its constructor is not called.</summary>
    public static void BindDefaults(Type type, List<StoredMember> members)
    {
        if (!type.IsValueType || type.GetConstructors() is not [var only])
        {
            return;
        }

        foreach (var parameter in only.GetParameters())
        {
            var member = members.Find(each => each.Info?.Name == parameter.Name && each.Type == parameter.ParameterType);
            member?.ValueIfNew = FindDefault(parameter);
        }
    }

    public void Invoke(object target, Span<object?> arguments) => _invoker.Invoke(target, arguments);

    private static bool IsUsed(JsonObjectContract given, GivenSettings settings)
    {
        if (given.CreatorParameters.Count == 0)
        {
            return false;
        }

        return given.OverrideCreator is not null
            || given.DefaultCreator is null
            || (given.DefaultCreatorNonPublic && settings.Serializer.ConstructorHandling == ConstructorHandling.Default);
    }

    private static StoredMember Bind(Type type, JsonProperty parameter, ParameterInfo info, List<StoredMember> members)
    {
        var name = parameter.PropertyName!;
        var free = members.FindAll(member => member.Parameter is null);
        var member = free.Find(each => each.Name == name)
            ?? free.Find(each => name.Equals(each.Name, StringComparison.OrdinalIgnoreCase))
            ?? free.Find(each => name.Equals(each.Given.UnderlyingName, StringComparison.OrdinalIgnoreCase))
            ?? free.Find(each => IsFieldFor(each, info));
        if (member is null)
        {
            // An earlier build may have stored a member of that name.
            member = new(type, parameter, info: null);
            members.Add(member);
        }

        member.Parameter = parameter;
        member.ValueIfNew = FindDefault(info);
        if (member.Kind != MemberKind.Added)
        {
            member.Kind = MemberKind.Settable;
        }

        return member;
    }

    private static bool IsFieldFor(StoredMember member, ParameterInfo parameter) =>
        member.Field is { } field
        && member.Type == parameter.ParameterType
        && MemberFinder.AreSimilar(field.Name, parameter.Name!);

    private static object? FindDefault(ParameterInfo parameter)
    {
        if (!parameter.HasDefaultValue || parameter.DefaultValue is not { } value)
        {
            return null;
        }

        // Reflection returns the default of a nullable enum as a number.
        if (Nullable.GetUnderlyingType(parameter.ParameterType) is { IsEnum: true } type)
        {
            return Enum.ToObject(type, value);
        }

        return value;
    }
}
