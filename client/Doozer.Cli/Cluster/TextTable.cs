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

    /// <summary>Marks the columns that hold numbers, which are right-aligned.</summary>
    internal TextTable Numeric(params string[] columns)
    {
        numeric.UnionWith(columns.Select(column => Array.IndexOf(headings, column)));
        return this;
    }

    internal void Add(params string[] cells) =>
        rows.Add([.. cells.Select(ServerError.Printable).Select(cell => cell.Length == 0 ? "-" : cell)]);

    /// <inheritdoc/>
    public override string ToString()
    {
        int[] widths = [.. headings.Select((_, column) => rows.Max(row => row[column].Length))];
        var text = new StringBuilder();
        foreach (string[] row in rows)
        {
            IEnumerable<string> cells = row.Select((cell, column) =>
                numeric.Contains(column) ? cell.PadLeft(widths[column]) : cell.PadRight(widths[column]));
            text.Append(string.Join(new string(' ', Gap), cells).TrimEnd()).Append('\n');
        }

        return text.ToString();
    }
}
