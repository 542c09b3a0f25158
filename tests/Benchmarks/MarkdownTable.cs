using System.Globalization;

namespace Orleans.Doozer.Benchmarks;

/// <summary>Formats a table whose first column is text and whose other columns are numbers.</summary>
internal static class MarkdownTable
{
    public static string Format(string[] header, IEnumerable<string[]> rows)
    {
        string[][] body = [.. rows];
        int[] widths = [.. header.Select((_, column) => body.Append(header).Max(row => row[column].Length))];
        var rule = widths.Select((width, column) => new string('-', width + 1) + (column == 0 ? '-' : ':'));
        return Line(header) + $"|{string.Join('|', rule)}|\n" + string.Concat(body.Select(Line));

        string Line(string[] cells) => $"| {string.Join(" | ", cells.Select(Pad))} |\n";

        string Pad(string cell, int column) => column == 0 ? cell.PadRight(widths[column]) : cell.PadLeft(widths[column]);
    }

    /// <summary>Formats a number with at least three significant digits, and null as an empty cell.</summary>
    public static string Number(double? value) => value?.ToString(
        value >= 100 ? "#,0" : value >= 10 ? "0.0" : value >= 1 ? "0.00" : "0.000", CultureInfo.InvariantCulture) ?? "";
}
