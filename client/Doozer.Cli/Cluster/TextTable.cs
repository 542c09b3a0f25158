using System.Text;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Cluster;

/// <summary>
/// Formats rows as aligned columns. Cells are made printable, so that data from the network cannot control the terminal.
/// </summary>
internal sealed class TextTable(params string[] headings)
{
    private const int Gap = 2;

    private readonly List<string[]> rows = [headings];
    private readonly HashSet<int> numeric = [];
    private readonly HashSet<int> optional = [];

    /// <summary>Marks the columns that hold numbers, which are right-aligned.</summary>
    internal TextTable Numeric(params string[] columns)
    {
        numeric.UnionWith(columns.Select(column => Array.IndexOf(headings, column)));
        return this;
    }

    /// <summary>Marks the columns that are printed only if a row has a value in them.</summary>
    internal TextTable Optional(params string[] columns)
    {
        optional.UnionWith(columns.Select(column => Array.IndexOf(headings, column)));
        return this;
    }

    internal void Add(params string[] cells) =>
        rows.Add([.. cells.Select(ServerError.Printable).Select(cell => cell.Length == 0 ? "-" : cell)]);

    /// <inheritdoc/>
    public override string ToString()
    {
        int[] widths = [.. headings.Select((_, column) => rows.Max(row => row[column].Length))];
        int[] shown = [.. Enumerable.Range(0, headings.Length).Where(IsShown)];
        var text = new StringBuilder();
        foreach (string[] row in rows)
        {
            IEnumerable<string> cells = shown.Select(column =>
                numeric.Contains(column) ? row[column].PadLeft(widths[column]) : row[column].PadRight(widths[column]));
            text.Append(string.Join(new string(' ', Gap), cells).TrimEnd()).Append('\n');
        }

        return text.ToString();
    }

    private bool IsShown(int column) => !optional.Contains(column) || rows.Skip(1).Any(row => row[column] != "-");
}
