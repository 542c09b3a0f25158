using System.Globalization;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Parses and formats sizes such as <c>100MB</c> and <c>1.5 GiB</c>.</summary>
internal static class ByteSize
{
    private static readonly (string Name, long Bytes)[] BinaryUnits = [("GiB", 1L << 30), ("MiB", 1L << 20), ("KiB", 1L << 10)];

    private static readonly (string Name, long Bytes)[] Units =
        [.. BinaryUnits, ("GB", 1_000_000_000), ("MB", 1_000_000), ("KB", 1_000), ("B", 1)];

    /// <summary>Returns the bytes of a size, or null if the text is not one.</summary>
    /// <remarks>A number without a unit counts in <paramref name="plainUnit"/> bytes.</remarks>
    internal static long? Parse(string text, long plainUnit = 1)
    {
        (string name, long bytes) = Units.FirstOrDefault(
            unit => text.EndsWith(unit.Name, StringComparison.OrdinalIgnoreCase), (Name: "", Bytes: plainUnit));
        const NumberStyles Styles = NumberStyles.AllowDecimalPoint | NumberStyles.AllowTrailingWhite;
        bool isNumber = decimal.TryParse(text[..^name.Length], Styles, CultureInfo.InvariantCulture, out decimal number);
        return isNumber && number <= long.MaxValue / bytes ? (long)(number * bytes) : null;
    }

    /// <summary>Formats a size without a space, so that it is one column of a table and a valid option value.</summary>
    internal static string Format(long size)
    {
        (string name, long bytes) = BinaryUnits.FirstOrDefault(unit => size >= unit.Bytes, ("B", 1));
        return string.Create(CultureInfo.InvariantCulture, $"{(double)size / bytes:0.#}{name}");
    }
}
