namespace Orleans.Doozer;

/// <summary>Creates the errors of an erasure that cannot be complete.</summary>
internal static class ErasureRefusal
{
    public static InvalidOperationException Create(string cause, string remedy) =>
        new($"The grain was not erased, because {TerminalText.EscapeLine(cause)}. {remedy}.");
}
