namespace Orleans.Doozer;

/// <summary>Names grains in messages. A grain's key often comes from an end user, so it can contain any character.</summary>
internal static class GrainText
{
    public static string Describe(GrainId? grain) => TerminalText.EscapeLine($"{grain}");

    /// <summary>Returns a text such as "state 'cart' of grain shop/7".</summary>
    public static string Describe(string? stateName, GrainId? grain) => $"state '{stateName}' of grain {Describe(grain)}";
}
