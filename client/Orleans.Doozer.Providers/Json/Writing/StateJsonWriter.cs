using System.Numerics;
using System.Runtime.CompilerServices;
using Newtonsoft.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer.StateSerialization;

/// <summary>One write of a state. The contracts are shared by all writes, and find theirs in <see cref="Current"/>.</summary>
internal sealed class StateJsonWriter : JsonTextWriter
{
    // Json.NET's reader rejects a longer integer.
    private const int MaxIntegerLength = 380;

    [ThreadStatic]
    private static StateJsonWriter? _current;

    private readonly List<OpenMember> _open = [];
    private readonly Claims _claims;
    private readonly int? _maxDepth;
    private Type _declared = typeof(object);
    private bool _isMarkDue;

    public StateJsonWriter(TextWriter text, JsonSerializerSettings settings, Claims claims)
        : base(text)
    {
        ArrayPool = PooledChars.Instance;
        AutoCompleteOnClose = false;
        References = settings.ReferenceResolverProvider?.Invoke() ?? new WrittenObjects(this);
        _claims = claims;
        _maxDepth = settings.MaxDepth;
    }

    /// <summary>Gets this thread's write, or null if a contract is used for another purpose.</summary>
    public static StateJsonWriter? Current => _current;

    public IReferenceResolver References { get; }

    public HashSet<Type> Classes { get; } = [];

    /// <summary>Gets the innermost member that is being written, or null for the root and its items.</summary>
    public StoredMember? Member => _open is [.., var last] ? last.Member : null;

    /// <summary>Gets the serializers that read what is being written.</summary>
    public Readers Readers => _open is [.., var last] ? last.Readers : Readers.Both;

    public void WriteRoot(JsonSerializer serializer, WritingResolver resolver, object? state, Type declared)
    {
        var outer = _current;
        _current = this;
        _declared = declared;
        try
        {
            _isMarkDue = state is not null && resolver.CanMark(state.GetType());
            resolver.Checks.CheckRoot(declared, state);
            serializer.Serialize(this, state, declared);
        }
        finally
        {
            _current = outer;
        }
    }

    /// <summary>Notes that a member's value is written next.</summary>
    public void Enter(StoredMember member, object? value, Readers readers)
    {
        LeaveMember();
        _open.Add(new(Top, member, value, Readers & readers));
    }

    public bool IsValueOfMember(object value) => _open is [.., var last] && ReferenceEquals(last.Value, value);

    /// <summary>Determines whether what is being written lies inside a value.</summary>
    public bool IsInside(object value)
    {
        var index = _open.FindIndex(open => ReferenceEquals(open.Value, value));
        return index >= 0 && _open[index].Depth < Top;
    }

    /// <summary>Notes that the JSON names a class. The storage itself checks that the declared one can be read.</summary>
    public void NameClass(Type type)
    {
        Classes.Add(type);
        if (type != _declared)
        {
            Claim(Risk.ClassName, type);
        }
    }

    /// <summary>Notes something that a read must restore, unless no read sees this part of the state.</summary>
    public void Claim(Risk risk, object? subject, object? value = null)
    {
        if (Readers.HasFlag(Readers.Corrected))
        {
            _claims.Add(new(Member, risk, subject, value));
        }
    }

    /// <summary>Refuses the state, unless no read sees this part of it.</summary>
    public void Refuse(Risk risk, object? subject)
    {
        if (Readers.HasFlag(Readers.Corrected))
        {
            throw new Claim(Member, risk, subject).Refuse(_declared);
        }
    }

    public override void WritePropertyName(string name)
    {
        MarkBefore(name);
        base.WritePropertyName(name);
    }

    public override void WritePropertyName(string name, bool escape)
    {
        MarkBefore(name);
        base.WritePropertyName(name, escape);
    }

    public override void WriteStartObject()
    {
        RequireRoomToNest();
        base.WriteStartObject();
    }

    public override void WriteStartArray()
    {
        // A root that is a plain array has no place for the mark.
        _isMarkDue = false;
        RequireRoomToNest();
        base.WriteStartArray();
    }

    public override void WriteEndObject()
    {
        MarkBefore(name: null);
        LeaveMember();
        base.WriteEndObject();
    }

    public override void WriteValue(object? value)
    {
        if (value is BigInteger number && $"{number}".Length > MaxIntegerLength)
        {
            throw new Claim(Member, Risk.LongInteger, MaxIntegerLength).Refuse(_declared);
        }

        base.WriteValue(value);
    }

    private void MarkBefore(string? name)
    {
        if (_isMarkDue && name is not (Metadata.Id or Metadata.Type))
        {
            _isMarkDue = false;
            base.WritePropertyName(Metadata.Reference);
            WriteNull();
        }
    }

    private void LeaveMember()
    {
        while (_open is [.., var last] && last.Depth >= Top)
        {
            _open.RemoveAt(_open.Count - 1);
        }
    }

    private void RequireRoomToNest()
    {
        if (Top >= _maxDepth || !RuntimeHelpers.TryEnsureSufficientExecutionStack())
        {
            throw new Claim(Member, Risk.Depth, Top).Refuse(_declared);
        }
    }

    private readonly record struct OpenMember(int Depth, StoredMember Member, object? Value, Readers Readers);
}
