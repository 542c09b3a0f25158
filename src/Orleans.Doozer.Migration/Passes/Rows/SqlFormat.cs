using System.Text.RegularExpressions;

namespace Orleans.Doozer;

/// <summary>Orleans' ADO.NET provider omits the grain's type, and stores each key that looks hexadecimal as a number.</summary>
internal sealed partial class SqlFormat : RowFormat
{
    /// <summary>Returns the keys that have a row's columns. Only the row's hash, which a read checks, tells them apart.</summary>
    public static Reading[] Read(SqlStateRow row)
    {
        var keys = new List<string>();
        if (row is { N0: 0, N1: 0, Extension: { Length: > 0 } text } && FormatNumber(GrainId.Create("any", text)) is null)
        {
            keys.Add(text);
        }

        if (row.N0 == 0)
        {
            keys.Add(Join($"{row.N1:X}", row.Extension));
        }

        var guid = new Guid([.. BitConverter.GetBytes(row.N0), .. BitConverter.GetBytes(row.N1)]);
        keys.Add(Join($"{guid:N}", row.Extension));

        // The provider keeps the assembly of a generic argument only if something follows it.
        var state = IsGeneric(row.StateName) ? AssemblyName.Replace(row.StateName, "$0, Culture=neutral") : row.StateName;
        return [.. keys.Select(key => new Reading(GrainId.Create(UndeclaredRecords.Unknown, key), state))];
    }

    public override RecordId Locate(GrainId grain, string state) =>
        new(FormatNumber(grain) ?? grain.Key.ToString(), IsGeneric(state) ? AssemblyName.Replace(state, "") : state);

    public override GrainId? Respell(GrainId grain, DeclaredStates declared)
    {
        if (!declared.HasStringKey(grain.Type) || FormatNumber(grain) is not { } usual)
        {
            return null;
        }

        var other = $"0{usual}";
        if (grain.TryGetGuidKey(out var guid, out var extension))
        {
            other = Join($"{guid:N}".ToUpperInvariant(), extension);
        }

        var spelling = new[] { usual, other }.FirstOrDefault(key => key != grain.Key.ToString());
        return spelling is null ? null : GrainId.Create(grain.Type, spelling);
    }

    public override string SuggestSpelling(GrainType type, IEnumerable<string> keys)
    {
        if (keys.All(key => key.Split('+')[0].All(char.IsAsciiDigit)))
        {
            return $"`Identify = record => record.AsNumber(\"{type}\")` if all such keys are numbers without leading zeros";
        }

        return $"`Identify = record => record.AsLowercase(\"{type}\")` if all such keys are lowercase and not padded, or "
            + $"`record.AsUppercase(\"{type}\")` if they are uppercase and not padded";
    }

    protected override IEnumerable<GrainId> FindGrains(Reading row, StoredType? stored, DeclaredStates declared) =>
        declared.FindTypes(row.State).Select(type => GrainId.Create(declared.Construct(type, row.State, stored), row.Grain.Key));

    [GeneratedRegex(@", [^\[\]]+")]
    private static partial Regex AssemblyName { get; }

    private static bool IsGeneric(string state) => state.Contains('`', StringComparison.Ordinal);

    private static string Join(string number, string? extension) => extension is null ? number : $"{number}+{extension}";

    private static string? FormatNumber(GrainId grain)
    {
        if (grain.TryGetGuidKey(out var guid, out var extension))
        {
            return Join($"{guid:N}", extension);
        }

        return grain.TryGetIntegerKey(out var number, out extension) ? Join($"{number:X}", extension) : null;
    }
}
