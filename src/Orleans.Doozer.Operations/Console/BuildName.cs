namespace Orleans.Doozer.Operations.Console;

/// <summary>The version of a program as <c>-v</c> prints it: scripts read the number, people tell two builds apart by what follows.</summary>
internal static partial class BuildName
{
    private const int RevisionLength = 12;

    internal static string Text { get; } =
        Of(typeof(BuildName).Assembly.GetName().Version?.ToString(3) ?? "", SourceRevision);

    /// <param name="version">The number.</param>
    /// <param name="revision">The revision of the source; empty where it was not built from a repository.</param>
    internal static string Of(string version, string revision) =>
        revision.Length == 0 ? version : $"{version} ({revision[..Math.Min(revision.Length, RevisionLength)]})";
}
