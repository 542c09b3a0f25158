using System.Collections;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>The contracts by which states are read. They leave it to <see cref="ObjectRead"/> to assign members.</summary>
internal sealed class ReadingResolver(JsonSerializer serializer) : CopyingResolver(serializer)
{
    public static void Install(JsonSerializer serializer)
    {
        TolerantConverter.WrapOrleans(serializer.Converters);
        serializer.ContractResolver = new ReadingResolver(serializer);
        serializer.SerializationBinder = new ReadingBinder(serializer.SerializationBinder);
        serializer.ReferenceResolver = new References();
        serializer.CheckAdditionalContent = true;
    }

    protected override void Correct(JsonObjectContract contract, JsonObjectContract given)
    {
        var type = new StoredClass(given, Settings);
        if (type.Constructor is null && given is { OverrideCreator: not null, CreatorParameters.Count: > 0 })
        {
            KeepFactory(contract, given);
            return;
        }

        foreach (var member in type.Members)
        {
            contract.Properties.AddProperty(CreateProperty(type, member));
        }

        foreach (var ignored in given.Properties.Where(property => property.Ignored))
        {
            contract.Properties.AddProperty(Copy(ignored));
        }

        contract.Properties.AddProperty(CreateList(type, Metadata.Defaults, new ZeroList(type)));
        contract.Properties.AddProperty(CreateList(type, Metadata.Shared, new SharedListLinks(type, this)));
        SetLifecycle(contract, type);
    }

    protected override void Correct(JsonContainerContract contract, Type? itemType)
    {
        if (contract is JsonArrayContract { OverrideCreator: null } list && Stacks.FindCreator(list.CreatedType) is { } push)
        {
            list.OverrideCreator = arguments => push(arguments[0]!);
            list.HasParameterizedCreator = true;
        }

        var type = contract.CreatedType;
        var create = contract.DefaultCreator;
        if (CollectionKind.Of(type) is not { HasAdd: true } kind || (create is null && TakesItems(type)))
        {
            return;
        }

        contract.DefaultCreator = () =>
        {
            var collection = StateJsonReader.Current.Innermost?.ReuseCollection(type, kind)
                ?? create?.Invoke()
                ?? throw new JsonSerializationException($"{type.Spell()} has no constructor that a read can use.");
            kind.Clear(collection);
            return collection;
        };
    }

    private static bool TakesItems(Type type) => type.GetConstructors().Any(
        constructor => constructor.GetParameters() is [var only] && typeof(IEnumerable).IsAssignableFrom(only.ParameterType));

    // The application's resolver creates these objects with a function of its own.
    private static void KeepFactory(JsonObjectContract contract, JsonObjectContract given)
    {
        contract.OverrideCreator = given.OverrideCreator;
        foreach (var parameter in given.CreatorParameters)
        {
            contract.CreatorParameters.Add(Copy(parameter));
        }

        foreach (var property in given.Properties)
        {
            var copy = Copy(property);
            copy.DefaultValueHandling ??= DefaultValueHandling.Include;
            contract.Properties.Add(copy);
        }
    }

    private static JsonProperty CreateList(StoredClass type, string name, IValueProvider value) => new()
    {
        PropertyName = name,
        PropertyType = typeof(string[]),
        DeclaringType = type.Type,
        Writable = true,
        Required = Required.Default,
        DefaultValueHandling = DefaultValueHandling.Ignore,
        ValueProvider = value,
    };

    private void SetLifecycle(JsonObjectContract contract, StoredClass type)
    {
        var hasCreator = type.Create is not null || type.Constructor is not null;
        if (hasCreator || (type.Type.IsApplications() && !type.Type.IsAbstract))
        {
            contract.DefaultCreator = () => StateJsonReader.Current.Create(type);
            contract.DefaultCreatorNonPublic = false;
        }

        if (contract.ExtensionDataSetter is not null)
        {
            contract.ExtensionDataSetter = (target, name, value) => Open(type, target).SetExtensionData(name, value);
        }

        // The application's callbacks wait for the constructor, and the last ones see the complete object.
        var before = contract.OnDeserializingCallbacks.ToArray();
        contract.OnDeserializingCallbacks.Clear();
        foreach (var callback in before)
        {
            contract.OnDeserializingCallbacks.Add((target, context) =>
            {
                if (Open(type, target).IsConstructed)
                {
                    callback(target, context);
                }
            });
        }

        contract.OnDeserializedCallbacks.Insert(0, (target, context) =>
        {
            var read = Open(type, target);
            read.Complete(context);
            StateJsonReader.Current.Close(read);
        });
        contract.OnErrorCallbacks.Add((target, _, error) => error.Handled |= WasNeverReadable(target, error));
    }

    // Orleans' serializer writes members that it never reads, so it has not noticed those that nothing can read. A grain
    // that activates from such a file today must not be locked out, and keeps the member's initial value as before.
    private bool WasNeverReadable(object target, ErrorContext error) =>
        !StateJsonReader.Current.IsMarked
        && error is { Error: JsonException, Member: not null }
        && StateJsonReader.Current.Find(target) is { IsConstructed: true, Member: { Kind: MemberKind.Restored } member }
        && !Settings.IsFillable(member.Get(target));

    private static ObjectRead Open(StoredClass type, object target) => StateJsonReader.Current.Open(type, target);

    private JsonProperty CreateProperty(StoredClass type, StoredMember member)
    {
        var property = Copy(member.Given);
        if (type.StoresFlagOf(member))
        {
            property.SetIsSpecified = null;
        }

        if (member.Kind == MemberKind.Computed)
        {
            property.Ignored = true;
            return property;
        }

        if (member.Parameter is { } parameter)
        {
            property.PropertyType = parameter.PropertyType;
            property.Converter = parameter.Converter ?? property.Converter;
        }
        else if (member is { Setter: null, Field: { } field, HasConverter: false })
        {
            property.PropertyType = field.FieldType;
        }

        if (type.CorrectsZero(member))
        {
            property.DefaultValueHandling = DefaultValueHandling.Include;
            property.NullValueHandling = AcceptsNull(member) ? NullValueHandling.Include : NullValueHandling.Ignore;
        }

        var handling = property.ObjectCreationHandling ?? Settings.Serializer.ObjectCreationHandling;
        var isReplaced = handling == ObjectCreationHandling.Replace && member.Kind == MemberKind.Settable;
        var mayReuse = member is { IsScalar: false, Given.Readable: true } && !isReplaced;
        var shouldRead = property.ShouldDeserialize;
        property.ShouldDeserialize = target =>
        {
            var read = Open(type, target);
            read.Begin(member, mayReuse);
            return !read.IsConstructed || shouldRead?.Invoke(target) != false;
        };
        property.ObjectCreationHandling = ObjectCreationHandling.Replace;
        property.ValueProvider = new MemberValue(type, member);
        property.Writable = true;
        return property;
    }

    // Otherwise, a null is from a build in which the member was nullable, and counts as a missing member.
    private static bool AcceptsNull(StoredMember member) => member is { ListsZero: false, Zero: null };

    private sealed class MemberValue(StoredClass type, StoredMember member) : IValueProvider
    {
        // Json.NET asks only in order to pass the existing value to a converter.
        public object? GetValue(object target) =>
            StateJsonReader.Current.Find(target) is { IsConstructed: false } ? null : member.Get(target);

        public void SetValue(object target, object? value) => Open(type, target).Set(member, value);
    }

    private sealed class ZeroList(StoredClass type) : IValueProvider
    {
        public object? GetValue(object target) => null;

        public void SetValue(object target, object? value)
        {
            var names = (string[])value!;
            foreach (var member in type.Members)
            {
                if (member.Kind is not (MemberKind.Computed or MemberKind.Filled) && names.Contains(member.Name))
                {
                    Open(type, target).Set(member, member.Zero);
                }
            }
        }
    }

    private sealed class References : IReferenceResolver
    {
        public void AddReference(object context, string reference, object value)
        {
            var reader = StateJsonReader.Current;
            reader.GivenReferences?.AddReference(context, reference, value);
            reader.AddObject(reference, value);
        }

        public object ResolveReference(object context, string reference)
        {
            var reader = StateJsonReader.Current;
            return reader.GivenReferences?.ResolveReference(context, reference) ?? reader.FindObject(reference)!;
        }

        // A converter may write a value while it reads, for example into a JToken.
        public string GetReference(object context, object value) => null!;

        public bool IsReferenced(object context, object value) => false;
    }
}
