using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>One read of a state. The contracts are shared by all reads, and find theirs in <see cref="Current"/>.</summary>
internal sealed class StateJsonReader : JsonTextReader
{
    [ThreadStatic]
    private static StateJsonReader? _current;

    private readonly List<ObjectRead> _open = [];
    private readonly Dictionary<string, object> _objects = [];
    private readonly bool _findsRepeats;
    private HashSet<object>? _used;
    private List<Action>? _finally;
    private Step _step;
    private string? _repeated;

    public StateJsonReader(ReadOnlyMemory<byte> json, JsonSerializerSettings settings)
        : base(LoneSurrogates.Read(json))
    {
        ArrayPool = PooledChars.Instance;
        GivenReferences = settings.ReferenceResolverProvider?.Invoke();
        _findsRepeats = settings.MetadataPropertyHandling == MetadataPropertyHandling.Default;
    }

    private enum Step
    {
        None,
        Id,
        ReferenceName,
        ReferenceValue,
        Rest,
    }

    public static StateJsonReader Current => _current!;

    /// <summary>Gets a value indicating whether the file's writer omits no member.</summary>
    public bool IsMarked { get; private set; }

    public HashSet<Type> Classes { get; } = [];

    /// <summary>Gets the application's reference resolver, if it has one.</summary>
    public IReferenceResolver? GivenReferences { get; }

    /// <summary>Gets the object whose member is being read, or null for the root.</summary>
    public ObjectRead? Innermost => _open is [.., var last] ? last : null;

    /// <summary>Gets the members that are being read, or were when the read failed, starting with the innermost.</summary>
    public IEnumerable<StoredMember> OpenMembers => _open.Select(each => each.Member).OfType<StoredMember>().Reverse();

    public object? ReadRoot(JsonSerializer serializer, Type type)
    {
        var outer = _current;
        _current = this;
        try
        {
            var state = serializer.Deserialize(this, type);
            _finally?.ForEach(action => action());
            return state;
        }
        finally
        {
            _current = outer;
        }
    }

    /// <summary>Reads a token. An object that repeats one that was already read is presented as a reference to it.</summary>
    public override bool Read()
    {
        switch (_step)
        {
            case Step.ReferenceName:
                SetToken(JsonToken.PropertyName, Metadata.Reference);
                _step = Step.ReferenceValue;
                return true;
            case Step.ReferenceValue:
                SetToken(JsonToken.String, _repeated);
                _step = Step.Rest;
                return true;
            case Step.Rest:
                _step = Step.None;
                return SkipRestOfObject();
            default:
                var hasToken = base.Read();
                _step = Examine();
                return hasToken;
        }
    }

    /// <summary>Returns the object that the members of a class are read into.</summary>
    public object Create(StoredClass type)
    {
        var read = Innermost?.ReuseObject(type);
        if (read is null && type.Create is { } create)
        {
            read = new(this, type, create(), type.Initial, isConstructed: true);
        }

        // Like Orleans' binary serializer, this needs no constructor.
        read ??= new(this, type, RuntimeHelpers.GetUninitializedObject(type.Type), null, isConstructed: type.Constructor is null);
        _open.Add(read);
        return read.Target;
    }

    /// <summary>Returns the read of an object, which a converter may have created itself.</summary>
    public ObjectRead Open(StoredClass type, object target)
    {
        if (Find(target) is { } read)
        {
            return read;
        }

        _open.Add(new(this, type, target, initial: null, isConstructed: true));
        return _open[^1];
    }

    public ObjectRead? Find(object target)
    {
        for (var i = _open.Count - 1; i >= 0; i--)
        {
            if (ReferenceEquals(_open[i].Target, target))
            {
                return _open[i];
            }
        }

        return null;
    }

    /// <summary>Ends the read of an object, and of any inside it whose error was handled.</summary>
    public void Close(ObjectRead read)
    {
        var index = _open.LastIndexOf(read);
        _open.RemoveRange(index, _open.Count - index);
    }

    /// <summary>Reserves a value for one member, and returns false if another member already has it.</summary>
    public bool TryUse(object value)
    {
        _used ??= new(ReferenceEqualityComparer.Instance);
        return _used.Add(value);
    }

    /// <summary>Defers an action until all objects are complete.</summary>
    public void Finally(Action action)
    {
        _finally ??= [];
        _finally.Add(action);
    }

    public void AddObject(string id, object value) => _objects[FindFirstId(id)] = value;

    public object? FindObject(string id)
    {
        var value = _objects.GetValueOrDefault(FindFirstId(id));
        if (value is not null)
        {
            Find(value)?.ShowScalars();
        }

        return value;
    }

    private static string FindFirstId(string id) => id[(id.IndexOf(Metadata.Repeats) + 1)..];

    private Step Examine()
    {
        if (TokenType == JsonToken.PropertyName && Value is string { Length: > 0 } name && name[0] == '$')
        {
            IsMarked |= name == Metadata.Reference && Depth == 1;
            return name == Metadata.Id && _findsRepeats ? Step.Id : Step.None;
        }

        if (_step == Step.Id && Value is string id && id.Contains(Metadata.Repeats) && _objects.ContainsKey(FindFirstId(id)))
        {
            _repeated = id;
            return Step.ReferenceName;
        }

        return Step.None;
    }

    private bool SkipRestOfObject()
    {
        var depth = Depth;
        while (base.Read())
        {
            if (Depth < depth)
            {
                return true;
            }
        }

        return false;
    }
}
