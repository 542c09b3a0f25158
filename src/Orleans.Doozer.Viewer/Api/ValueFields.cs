using System.Text.Json.Serialization;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// The JSON fields of a value. The start of a long value has a field of its own, so that a program cannot take it for the value.
/// </summary>
/// <param name="Content">The encoded value, or its start.</param>
/// <param name="Truncated">Whether the content is only the start.</param>
internal abstract record ValueFields([property: JsonIgnore] string? Content, bool? Truncated)
{
    public string? Value => Truncated == true ? null : Content;

    public string? Preview => Truncated == true ? Content : null;
}

/// <summary>A value that is a JSON object of its own.</summary>
internal sealed record ValueInfo(int Length, string Encoding, string? Content, bool? Truncated) : ValueFields(Content, Truncated)
{
    public static ValueInfo Of(ValuePreview value) => new(value.Length, value.Encoding, value.Value, value.Truncated);
}
