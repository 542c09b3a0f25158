using System.Text;
using System.Text.Json.Serialization;

namespace Orleans.Doozer.Consensus;

/// <summary>
/// A node's permanent id: 80 random bits in base32, generated with its data directory. A node that loses its disk gets a new id.
/// Votes are counted by id because addresses are reused, whereas an id whose promises were lost must never vote again.
/// </summary>
[GenerateSerializer, Immutable, Alias("doozer.NodeId")]
public readonly record struct NodeId : IComparable<NodeId>
{
    /// <summary>The maximum length of an id.</summary>
    public const int MostCharacters = 64;

    private const string Alphabet = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567";
    private const int Bits = 80;

    [Id(0)]
    private readonly string? _value;

    [JsonConstructor, Newtonsoft.Json.JsonConstructor]
    private NodeId(string value) => _value = value;

    /// <summary>Gets the empty id, which sorts before all others.</summary>
    public static NodeId None => default;

    /// <summary>Gets the id as 16 base32 characters, or an empty string for <see cref="None"/>.</summary>
    public string Value => _value ?? "";

    /// <summary>Gets whether this is the empty id.</summary>
    public bool IsNone => string.IsNullOrEmpty(_value);

    /// <summary>Creates an id from 10 random bytes.</summary>
    public static NodeId FromRandom(ReadOnlySpan<byte> random)
    {
        ArgumentOutOfRangeException.ThrowIfNotEqual(random.Length, Bits / 8);
        var text = new StringBuilder(16);
        var buffer = 0;
        var held = 0;
        foreach (var value in random)
        {
            buffer = ((buffer << 8) | value) & 0xFFFF;
            held += 8;
            while (held >= 5)
            {
                held -= 5;
                text.Append(Alphabet[(buffer >> held) & 31]);
            }
        }

        return new NodeId(text.ToString());
    }

    /// <summary>Tries to parse an id: 1 to 64 characters that are valid in a path segment.</summary>
    public static bool TryParse(string? text, out NodeId node)
    {
        node = default;
        if (string.IsNullOrEmpty(text) || text.Length > MostCharacters || text.Contains('/', StringComparison.Ordinal)
            || !DoozerPath.IsValid("/" + text))
        {
            return false;
        }

        node = new NodeId(text);
        return true;
    }

    /// <summary>Parses an id.</summary>
    /// <exception cref="FormatException">The text is not a valid id.</exception>
    public static NodeId Parse(string text) =>
        TryParse(text, out var node) ? node : throw new FormatException($"'{text}' is not a valid node id");

    /// <inheritdoc/>
    public int CompareTo(NodeId other) => string.CompareOrdinal(Value, other.Value);

    /// <inheritdoc/>
    public bool Equals(NodeId other) => string.Equals(Value, other.Value, StringComparison.Ordinal);

    /// <inheritdoc/>
    public override int GetHashCode() => StringComparer.Ordinal.GetHashCode(Value);

    /// <inheritdoc/>
    public override string ToString() => IsNone ? "-" : Value;
}
