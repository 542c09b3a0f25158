using System.Buffers;

namespace Orleans.Doozer;

/// <summary>Formats the arguments of suggested commands, so that a POSIX shell reads each as one literal word.</summary>
internal static class ShellWord
{
    private static readonly SearchValues<char> PlainCharacters =
        SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_:,/");

    /// <summary>Quotes text.</summary>
    public static string Quote(string text) => $"'{text.Replace("'", @"'\''", StringComparison.Ordinal)}'";

    /// <summary>Quotes text, unless no shell gives any of its characters a meaning.</summary>
    public static string Of(string text) =>
        text.Length > 0 && !text.AsSpan().ContainsAnyExcept(PlainCharacters) ? text : Quote(text);
}
