using System.Collections.Concurrent;
using System.Text.Json;
using Newtonsoft.Json.Serialization;

namespace Orleans.Doozer;

/// <summary>
/// Refuses the states of a class in which a member has been renamed. JSON finds a member by its name, so each state would lose that
/// member's value, and with it a unique key.
/// </summary>
/// <param name="records">The storage's records.</param>
/// <param name="resolver">Describes the classes as the storage's serializer sees them.</param>
/// <param name="binder">Gives a class its stored name, which can outlive its name in C#.</param>
/// <param name="accepted">The names that may replace earlier ones.</param>
/// <param name="encrypts">Whether a new record is encrypted.</param>
internal sealed class MemberNames(
    RecordFiles records,
    IContractResolver resolver,
    ISerializationBinder binder,
    IReadOnlyList<AcceptedMember> accepted,
    bool encrypts)
{
    // A serializer runs synchronously, so the thread identifies the state whose classes it reports.
    [ThreadStatic]
    private static HashSet<Type>? _unchecked;

    private readonly ConcurrentDictionary<Type, SharedCheck> _checks = [];

    /// <summary>Starts to collect the classes of a state that this thread is about to serialize or deserialize.</summary>
    public static void BeginState() => _unchecked = null;

    /// <summary>Returns the classes of that state that have not passed <see cref="CheckAsync"/> yet, or null.</summary>
    public static HashSet<Type>? EndState()
    {
        var classes = _unchecked;
        _unchecked = null;
        return classes;
    }

    /// <summary>Receives the declared class of a state, and each class that its JSON names.</summary>
    public void OnClass(Type type)
    {
        if (!_checks.TryGetValue(type, out var check) || !check.HasPassed)
        {
            _unchecked ??= [];
            _unchecked.Add(type);
        }
    }

    /// <summary>Compares some classes, and those that they contain, with their records, and adds their names to those.</summary>
    /// <exception cref="RenamedMemberException">A member has been renamed.</exception>
    public async Task CheckAsync(HashSet<Type> classes, CancellationToken cancellationToken)
    {
        foreach (var type in classes)
        {
            var check = _checks.GetOrAdd(type, static _ => new());
            await check.RunAsync(() => UpdateAsync(type)).WaitAsync(cancellationToken).ConfigureAwait(false);
        }
    }

    private Task UpdateAsync(Type root) => Task.WhenAll(NumberedClass.ListReachable(root, resolver, accepted).Select(stored =>
    {
        var path = OrleansFiles.MemberRecord(records.Root, NameOf(stored.Class));
        return records.UpdateAsync(path, file => Decide(stored, path, file));
    }));

    // The assembly's version changes with every build, and is omitted as in $type.
    private string NameOf(Type type)
    {
        binder.BindToName(type, out var assembly, out var name);
        var parts = $"{name},{assembly}".Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        return string.Join(", ", parts.Take(2));
    }

    private DoozerWrite? Decide(NumberedClass stored, string path, DoozerEntry? file)
    {
        MemberRecord record;
        try
        {
            record = file is null ? new() : MemberRecord.Parse(records.Codec.Decode(path, file.Value).Span);
        }
        catch (Exception exception) when (exception is JsonException or ValueCodecException)
        {
            records.ReportUnused(path, $"{exception.Message.TrimEnd('.')}. Delete the file if it is damaged");
            return null;
        }

        if (record.FindRename(stored.Members, stored.StoredNames) is var (member, earlier))
        {
            throw new RenamedMemberException(stored.Class, member, earlier);
        }

        if (!record.Add(stored.Members))
        {
            return null;
        }

        var encrypt = encrypts || (file is not null && ValueCodec.IsEncrypted(file.Value.Span));
        return new(WriteKind.Set, path, records.Codec.Encode(path, record.Format(), compress: false, encrypt));
    }
}

/// <summary>Thrown for a class whose member has been renamed. Its message is a clause that ends with the remedy.</summary>
internal sealed class RenamedMemberException(Type type, NumberedMember member, string earlier) : Exception(
    $"the member of {type} with the ID {member.Id} is now named '{member.Name}', but the storage has it as "
    + $"'{TerminalText.EscapeLine(earlier)}', so its stored values would be lost. Keep the stored name with Json.NET's "
    + $"[JsonProperty(\"{TerminalText.EscapeLine(earlier)}\")]. If it is a new member, give it an unused ID. To discard those values "
    + $"instead, call silo.AcceptStateMemberName<{type.Name}>(\"{member.Name}\")");
