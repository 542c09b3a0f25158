using System.Numerics;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>The contracts by which states are written. They omit no member, and name a class only where it is needed.</summary>
internal sealed class WritingResolver : CopyingResolver
{
    private WritingResolver(JsonSerializer serializer)
        : base(serializer) => Checks = new(Settings);

    public DeclaredTypeChecks Checks { get; }

    public static WritingResolver Install(JsonSerializer serializer)
    {
        var resolver = new WritingResolver(serializer);
        serializer.ContractResolver = resolver;
        serializer.SerializationBinder = new Binder(serializer.SerializationBinder);
        serializer.ReferenceResolver = new References();

        // A list that is reached again from one of its items ends in references. The writer refuses an endless loop.
        if (serializer.ReferenceLoopHandling == ReferenceLoopHandling.Error)
        {
            serializer.ReferenceLoopHandling = ReferenceLoopHandling.Serialize;
            serializer.EqualityComparer ??= ReferenceEqualityComparer.Instance;
        }

        return resolver;
    }

    /// <summary>Determines whether every reader ignores the mark in a root of this type.</summary>
    public bool CanMark(Type root) =>
        Settings.Serializer.MetadataPropertyHandling != MetadataPropertyHandling.Ignore
        && ResolveContract(root) is JsonContainerContract { Converter: null or ListConverter } contract
        && (contract is not JsonISerializableContract || Settings.FindConverter(root) is null);

    protected override JsonContract CreateContract(Type objectType)
    {
        var type = Nullable.GetUnderlyingType(objectType) ?? objectType;
        if (!ObjectChecks.IsOpaque(type) || Settings.FindConverter(objectType) is not null)
        {
            return base.CreateContract(objectType);
        }

        // No member is written, because the getters of these types fail or lead in circles.
        var contract = new JsonObjectContract(objectType);
        Add(contract, (writer, _) => writer.Refuse(Risk.OpaqueType, type));
        return contract;
    }

    protected override void Correct(JsonObjectContract contract, JsonObjectContract given)
    {
        var type = new StoredClass(given, Settings);
        foreach (var member in type.Members.Where(member => member.Given != member.Parameter))
        {
            contract.Properties.AddProperty(CreateProperty(type, member));
        }

        foreach (var ignored in given.Properties.Where(property => property.Ignored))
        {
            contract.Properties.AddProperty(Copy(ignored));
        }

        if (type.AllowsMetadata && type.Members.Exists(member => member.ListsZero))
        {
            var zeros = new ZeroList([.. type.Members.Where(member => member.ListsZero)]);
            contract.Properties.AddProperty(CreateList(type, Metadata.Defaults, zeros));
        }

        if (type.AllowsMetadata && type.Members.Exists(SharedLists.MayBeShared))
        {
            contract.Properties.AddProperty(CreateList(type, Metadata.Shared, new SharedList()));
        }

        if (type.Type.IsValueType)
        {
            contract.IsReference = false;
        }

        foreach (var check in ObjectChecks.Find(type, Settings))
        {
            Add(contract, check);
        }
    }

    protected override void Correct(JsonContainerContract contract, Type? itemType)
    {
        var type = contract.CreatedType;
        if (contract is JsonArrayContract { Converter: null } && ListConverter.Instance.CanConvert(type))
        {
            contract.Converter = ListConverter.Instance;
            return;
        }

        var item = itemType ?? typeof(object);
        if (Settings.CorrectsTypeNames && contract.ItemConverter is null && !HasConverter(item))
        {
            contract.ItemTypeNameHandling ??= TypeNameHandling.Auto;
        }

        // Json.NET cannot read the ID of a dictionary that it creates from its items.
        if (contract is JsonDictionaryContract && contract.DefaultCreator is null)
        {
            contract.IsReference ??= false;
        }

        foreach (var check in CollectionChecks.Find(contract, Settings).Append(Checks.FindItemCheck(contract, item)))
        {
            Add(contract, check);
        }
    }

    private static void Add(JsonContract contract, Check? check)
    {
        if (check is null)
        {
            return;
        }

        contract.OnSerializingCallbacks.Add((value, _) =>
        {
            if (StateJsonWriter.Current is { } writer && writer.Readers.HasFlag(Readers.Corrected))
            {
                check(writer, value);
            }
        });
    }

    private static JsonProperty CreateList(StoredClass type, string name, IValueProvider value) => new()
    {
        PropertyName = name,
        UnderlyingName = name,
        PropertyType = typeof(string[]),
        DeclaringType = type.Type,
        AttributeProvider = new ReflectionAttributeProvider(typeof(Metadata)),
        Readable = true,
        IsReference = false,
        Required = Required.Default,
        NullValueHandling = NullValueHandling.Ignore,
        TypeNameHandling = TypeNameHandling.None,
        ValueProvider = value,
    };

    private static Readers FindReaders(StoredMember member) => member.Kind switch
    {
        MemberKind.Computed => Readers.None,
        MemberKind.Added => Readers.Corrected,
        MemberKind.Filled when member.IsRedundant => Readers.Orleans,
        _ => Readers.Both,
    };

    private bool HasConverter(Type type) => Settings.FindConverter(type) is not null;

    private JsonProperty CreateProperty(StoredClass type, StoredMember member)
    {
        var property = Copy(member.Given);
        if (type.StoresFlagOf(member))
        {
            property.GetIsSpecified = null;
        }

        if (member.Field is { } field && MemberFinder.HasId(field) && !MemberFinder.HasId(member.Info))
        {
            property.AttributeProvider = new ReflectionAttributeProvider(field);
        }

        // Json.NET gives a value an ID only if its member is writable.
        property.Writable = member.Kind is not (MemberKind.Computed or MemberKind.Filled);
        if (type.CorrectsZero(member))
        {
            property.DefaultValueHandling = DefaultValueHandling.Include;
            property.NullValueHandling = NullValueHandling.Include;
        }

        if (member.ListsZero)
        {
            var shouldWrite = property.ShouldSerialize;
            property.ShouldSerialize = target => shouldWrite?.Invoke(target) != false && !member.IsZero(member.Get(target));
        }

        if (Settings.CorrectsTypeNames && type.Given.ItemTypeNameHandling is null && RevealsClass(member))
        {
            property.TypeNameHandling ??= TypeNameHandling.Auto;
        }

        // The writer needs to know a scalar's member only in order to refuse a long integer.
        if (!member.IsScalar || member.Type == typeof(BigInteger) || member.Type == typeof(BigInteger?))
        {
            var isOpen = !member.HasConverter && Checks.IsOpen(member.Type);
            property.ValueProvider = new MemberValue(member, FindReaders(member), type.Initial, isOpen ? Checks : null);
        }

        return property;
    }

    // For an interface, Orleans' serializer would take the class of the initial value. A parameter may have a wider type.
    private static bool RevealsClass(StoredMember member)
    {
        var parameter = member.Parameter?.PropertyType ?? member.Type;
        var isWider = parameter != member.Type && parameter.IsAssignableFrom(member.Type);
        return !member.HasConverter && !member.Type.IsInterface && !isWider;
    }

    private sealed class MemberValue(StoredMember member, Readers readers, InitialValues? initial, DeclaredTypeChecks? checks)
        : IValueProvider
    {
        private readonly bool _mayHaveComparer = CollectionKind.Of(member.Type) is { } kind
            && (kind.HasComparer || member.Type.IsInterface);

        private readonly bool _mayBeShared = SharedLists.MayBeShared(member);

        public object? GetValue(object target)
        {
            var value = member.Get(target);
            if (StateJsonWriter.Current is not { } writer || value is null)
            {
                return value;
            }

            writer.Enter(member, value, readers);
            checks?.CheckValue(writer, member.Type, value);
            if (_mayHaveComparer && initial is not null)
            {
                CollectionChecks.CheckAgainstInitial(writer, value, initial, member);
            }

            if (_mayBeShared)
            {
                writer.NoteList(target, member, value);
            }

            return value;
        }

        public void SetValue(object target, object? value) => member.Set(target, value);
    }

    private sealed class ZeroList(StoredMember[] members) : IValueProvider
    {
        public object? GetValue(object target)
        {
            List<string>? names = null;
            foreach (var member in members)
            {
                if (member.Given.ShouldSerialize?.Invoke(target) != false && member.IsZero(member.Get(target)))
                {
                    names ??= [];
                    names.Add(member.Name);
                }
            }

            return names?.ToArray();
        }

        public void SetValue(object target, object? value) => throw new NotSupportedException();
    }

    private sealed class SharedList : IValueProvider
    {
        public object? GetValue(object target) => StateJsonWriter.Current?.Lists?.Take(target);

        public void SetValue(object target, object? value) => throw new NotSupportedException();
    }

    private sealed class Binder(ISerializationBinder given) : ISerializationBinder
    {
        public Type BindToType(string? assemblyName, string typeName) => given.BindToType(assemblyName, typeName);

        public void BindToName(Type serializedType, out string? assemblyName, out string? typeName)
        {
            given.BindToName(serializedType, out assemblyName, out typeName);
            StateJsonWriter.Current!.NameClass(serializedType);
        }
    }

    private sealed class References : IReferenceResolver
    {
        private static IReferenceResolver Current => StateJsonWriter.Current!.References;

        public string GetReference(object context, object value) => Current.GetReference(context, value);

        public bool IsReferenced(object context, object value) => Current.IsReferenced(context, value);

        public void AddReference(object context, string reference, object value) =>
            Current.AddReference(context, reference, value);

        public object ResolveReference(object context, string reference) => Current.ResolveReference(context, reference);
    }
}
