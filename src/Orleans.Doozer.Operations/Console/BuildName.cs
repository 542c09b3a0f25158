namespace Orleans.Doozer.Operations.Console;

/// <summary>The version that <c>-v</c> prints: a number for scripts, followed by the commit that identifies the build.</summary>
internal static partial class BuildName
{
    private const int RevisionLength = 12;

    internal static string Text { get; } =
        Of(typeof(BuildName).Assembly.GetName().Version?.ToString(3) ?? "", SourceRevision);

    /// <summary>Formats a version. <paramref name="revision"/> is empty if the program was not built from a repository.</summary>
    internal static string Of(string version, string revision) =>
        revision.Length == 0 ? version : $"{version} ({revision[..Math.Min(revision.Length, RevisionLength)]})";
}
