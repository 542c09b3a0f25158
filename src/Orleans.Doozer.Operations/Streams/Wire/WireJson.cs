using System.Buffers;
using System.Text.Json;

namespace Orleans.Doozer.Operations.Streams;

/// <summary>
/// Converts what Orleans has serialized to JSON, without the types. An object has its fields by ID, or by <c>GROUP.ID</c> if it
/// has several groups. References are expanded, which could multiply the size, so the output has a budget.
/// </summary>
internal sealed class WireJson
{
    private const int MaxDepth = 40;
    private const int MaxBytes = 4 << 20;
    private const string Omitted = "(omitted)";

    private readonly Utf8JsonWriter _json;
    private readonly List<WireField> _ancestors = [];
    private long _budget = MaxBytes;
    private bool _hasOmitted;

    private WireJson(Utf8JsonWriter json) => _json = json;

    /// <summary>Converts a value. It is undefined if nothing can be read.</summary>
    public static JsonElement Read(ReadOnlyMemory<byte> input) =>
        WireReader.Read(input, out _) is { } root ? Convert([root], out _)[0] : default;

    /// <summary>Converts a list of events, and returns why some are missing or incomplete, or null.</summary>
    public static (IReadOnlyList<EventText> Events, string? Problem) ReadEvents(ReadOnlyMemory<byte> input)
    {
        if (WireReader.Read(input, out var problem)?.Fields is not { } fields)
        {
            return ([], problem ?? "the batch does not contain a list of events");
        }

        // The list's length is its field 0.
        var items = fields.FindAll(static field => field.Id == 1);
        List<EventText> events = [];
        var values = Convert(items, out var hasOmitted);
        foreach (var value in values.EnumerateArray())
        {
            events.Add(new(TypeOf(items[events.Count].Resolved), value));
        }

        if (hasOmitted)
        {
            problem ??= "parts of the events are omitted, because they are too large or too deep";
        }

        return (events, problem);
    }

    /// <summary>Determines whether JSON from the store can be written again, which fails for invalid Unicode.</summary>
    public static bool IsWritable(JsonElement value)
    {
        try
        {
            using var json = new Utf8JsonWriter(Stream.Null);
            value.WriteTo(json);
            return true;
        }
        catch (Exception exception) when (exception is InvalidOperationException or ArgumentException)
        {
            return false;
        }
    }

    private static JsonElement Convert(List<WireField> fields, out bool hasOmitted)
    {
        var output = new ArrayBufferWriter<byte>();
        using (var json = new Utf8JsonWriter(output))
        {
            var converter = new WireJson(json);
            json.WriteStartArray();
            foreach (var field in fields.TakeWhile(_ => converter.HasBudget()))
            {
                converter.Write(field);
            }

            json.WriteEndArray();
            hasOmitted = converter._hasOmitted;
        }

        using var document = JsonDocument.Parse(output.WrittenMemory);
        return document.RootElement.Clone();
    }

    // Orleans' codecs for JSON store the type's name and the text as two fields.
    private static bool IsJson(WireField? field) =>
        field is { Type: "json" or "json.net", Fields: [{ Kind: WireKind.Bytes }, { Resolved.Kind: WireKind.Bytes }] };

    private static string? TypeOf(WireField? field) =>
        IsJson(field) ? WireReader.ReadTypeName(field!.Fields![0].Bytes.Span) : field?.Type;

    private static bool IsCollection(string type) =>
        type.EndsWith("[]", StringComparison.Ordinal) || type.StartsWith("System.Collections.", StringComparison.Ordinal);

    /// <summary>
    /// Returns the elements of a collection, or null for another object. A collection has an optional comparer, its length, and
    /// then all elements under the next ID. A dictionary's keys and values alternate.
    /// </summary>
    private static List<WireField>? FindElements(WireField field, out bool hasKeys)
    {
        hasKeys = false;
        var fields = field.Fields!;
        if (field.Number > 0 || fields is not [.., { Id: 1 or 2 } last])
        {
            return null;
        }

        var start = fields.FindIndex(each => each.Id == last.Id);
        if (start is not (1 or 2) || fields[start - 1] is not { Kind: WireKind.VarInt, Type: null } length
            || length.Id != last.Id - 1)
        {
            return null;
        }

        // One element looks like an object whose first field is true.
        var count = (ulong)(fields.Count - start);
        if (count == 1 && ((field.Type is { } type && !IsCollection(type)) || (start == 2 && fields[0].Type is null)))
        {
            return null;
        }

        hasKeys = last.Id == 2 && count % 2 == 0 && count / 2 == length.Number;
        return hasKeys || count == length.Number ? fields[start..] : null;
    }

    private bool HasBudget()
    {
        var hasBudget = _budget > _json.BytesCommitted + _json.BytesPending;
        _hasOmitted |= !hasBudget;
        return hasBudget;
    }

    private void Write(WireField stored)
    {
        if (stored.Resolved is not { } field)
        {
            _json.WriteNullValue();
            return;
        }

        // Examining a field takes time even if little of it is written, and the caller repeats an event's type.
        _budget -= field.Bytes.Length + (field.Fields?.Count ?? 0) + (TypeOf(field)?.Length ?? 0);
        if (!HasBudget() || _json.CurrentDepth >= MaxDepth)
        {
            _hasOmitted = true;
            _json.WriteStringValue(Omitted);
        }
        else if (field.Kind != WireKind.Object)
        {
            WireScalars.Write(_json, field);
        }
        else if (_ancestors.Contains(field))
        {
            _json.WriteStringValue("(cycle)");
        }
        else
        {
            _ancestors.Add(field);
            WriteComposite(field);
            _ancestors.RemoveAt(_ancestors.Count - 1);
        }
    }

    private void WriteComposite(WireField field)
    {
        if (IsJson(field) && TryWriteJson(field.Fields![1].Resolved!.Bytes))
        {
            return;
        }

        if (WireScalars.FindDateTimeOffset(field) is { } time)
        {
            _json.WriteStringValue(time);
        }
        else if (FindElements(field, out var hasKeys) is not { } elements)
        {
            WriteObject(field);
        }
        else if (hasKeys)
        {
            WriteDictionary(elements);
        }
        else
        {
            WriteArray(elements);
        }
    }

    private bool TryWriteJson(ReadOnlyMemory<byte> text)
    {
        _budget -= text.Length;
        try
        {
            using var document = JsonDocument.Parse(text, new() { MaxDepth = MaxDepth - _json.CurrentDepth });
            if (!IsWritable(document.RootElement))
            {
                return false;
            }

            document.RootElement.WriteTo(_json);
            return true;
        }
        catch (JsonException)
        {
            // The text is then shown as a string. An exception is slow, so it costs as much as a long value.
            _budget -= 1000;
            return false;
        }
    }

    private void WriteObject(WireField field)
    {
        var fields = field.Fields!;
        _json.WriteStartObject();

        // An event's own type is reported beside it.
        if (field.Type is not null && _ancestors.Count > 1)
        {
            _json.WriteString("$type", field.Type);
        }

        var hasGroups = fields.Count > 0 && fields[0].Group != fields[^1].Group;
        var group = 0;
        var start = 0;
        while (start < fields.Count && HasBudget())
        {
            var first = fields[start];
            if (start == 0 || fields[start - 1].Group != first.Group)
            {
                group++;
            }

            var next = fields.FindIndex(start, each => each.Id != first.Id || each.Group != first.Group);
            var end = next < 0 ? fields.Count : next;
            _json.WritePropertyName(hasGroups ? $"{group}.{first.Id}" : $"{first.Id}");
            if (end == start + 1)
            {
                Write(first);
            }
            else
            {
                WriteArray(fields[start..end]);
            }

            start = end;
        }

        _json.WriteEndObject();
    }

    private void WriteArray(List<WireField> elements)
    {
        _json.WriteStartArray();
        for (var index = 0; index < elements.Count && HasBudget(); index++)
        {
            Write(elements[index]);
        }

        _json.WriteEndArray();
    }

    private void WriteDictionary(List<WireField> elements)
    {
        List<string> keys = [];
        for (var index = 0; index < elements.Count && HasBudget(); index += 2)
        {
            _budget -= elements[index].Resolved?.Bytes.Length ?? 0;
            if (WireScalars.FindText(elements[index].Resolved) is not { } key)
            {
                WritePairs(elements);
                return;
            }

            keys.Add(key);
        }

        _json.WriteStartObject();
        for (var index = 0; index < keys.Count && HasBudget(); index++)
        {
            _json.WritePropertyName(keys[index]);
            Write(elements[(2 * index) + 1]);
        }

        _json.WriteEndObject();
    }

    private void WritePairs(List<WireField> elements)
    {
        _json.WriteStartArray();
        for (var index = 0; index < elements.Count && HasBudget(); index += 2)
        {
            _json.WriteStartObject();
            _json.WritePropertyName("key");
            Write(elements[index]);
            _json.WritePropertyName("value");
            Write(elements[index + 1]);
            _json.WriteEndObject();
        }

        _json.WriteEndArray();
    }
}
