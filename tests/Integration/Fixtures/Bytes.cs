using System.Text;

namespace Orleans.Doozer.Integration.Tests;

internal static class Bytes
{
    public static ReadOnlyMemory<byte> Of(string text) => Encoding.UTF8.GetBytes(text);

    public static string Text(this DoozerEntry? entry) => Encoding.UTF8.GetString(entry!.Value.Span);

    public static string Text(this DoozerEvent change) => Encoding.UTF8.GetString(change.Value.Span);
}
