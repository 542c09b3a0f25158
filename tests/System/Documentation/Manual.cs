using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>Reads the Markdown pages of the repository.</summary>
internal static partial class Manual
{
    private static readonly string[] Folders = ["docs", "client", "silo", "src", "tests", ".github"];

    /// <summary>Gets the full paths of all pages, except the generated ones in the folders of the API reference.</summary>
    public static IReadOnlyList<string> Pages { get; } =
        [PathOf("README.md"), .. Find("*.md").Where(page => Directory.GetParent(page)!.Parent!.FullName != PathOf("docs/api"))];

    public static string PathOf(string file) => Path.GetFullPath(file, Programs.Root);

    /// <summary>Finds source files by name, ignoring build output.</summary>
    public static IEnumerable<string> Find(string pattern) => Folders
        .SelectMany(folder => Directory.EnumerateFiles(PathOf(folder), pattern, SearchOption.AllDirectories))
        .Where(file => !Path.GetRelativePath(Programs.Root, file).Split(Path.DirectorySeparatorChar)
            .Any(name => name is "bin" or "obj" or "node_modules"));

    public static string Read(string page) => File.ReadAllText(PathOf(page)).ReplaceLineEndings("\n");

    /// <summary>Returns the text from a heading to the next heading.</summary>
    public static string Section(string page, string heading) => Assert.Single(
        NextHeading().Split(Read(page)), section => section.StartsWith($"{heading}\n", StringComparison.Ordinal));

    /// <summary>Returns the content of the fenced code blocks in one language.</summary>
    public static IEnumerable<string> Blocks(string text, string language) =>
        Block().Matches(text).Where(block => block.Groups[1].Value == language).Select(block => block.Groups[2].Value);

    /// <summary>Returns the first word of each code span in a table column.</summary>
    public static IEnumerable<string> Names(string text, int column) => text.Split('\n').Where(line => line.StartsWith('|'))
        .SelectMany(row => CodeSpan().Matches(CellBorder().Split(row)[column + 1])).Select(span => span.Groups[1].Value);

    /// <summary>Returns the link anchors of a page's headings.</summary>
    public static IEnumerable<string> Anchors(string page) => Block().Replace(Read(page), "").Split('\n')
        .Where(line => line.StartsWith('#'))
        .Select(line => Punctuation().Replace(line.TrimStart('#').Trim(), "").Replace(' ', '-').ToLowerInvariant());

    [GeneratedRegex("^##+ ", RegexOptions.Multiline)]
    private static partial Regex NextHeading();

    [GeneratedRegex("```(\\w*)\n(.*?)```", RegexOptions.Singleline)]
    private static partial Regex Block();

    [GeneratedRegex("`([^` ]+)[^`]*`")]
    private static partial Regex CodeSpan();

    [GeneratedRegex(@"(?<!\\)\|")]
    private static partial Regex CellBorder();

    [GeneratedRegex(@"[^\w\- ]")]
    private static partial Regex Punctuation();
}
