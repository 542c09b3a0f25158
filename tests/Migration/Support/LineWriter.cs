using System.Collections.Concurrent;
using System.Text;

namespace Orleans.Doozer.Migration.Tests;

/// <summary>Receives only whole lines, as an application's adapter for a logger does.</summary>
internal sealed class LineWriter : TextWriter
{
    private readonly ConcurrentQueue<string> _lines = new();

    public override Encoding Encoding => Encoding.UTF8;

    public override void WriteLine(string? value) => _lines.Enqueue(value + NewLine);

    public override string ToString() => string.Concat(_lines);
}
