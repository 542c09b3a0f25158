using System.Text.RegularExpressions;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>The code samples and links of all Markdown pages.</summary>
public sealed partial class PageTests
{
    [Fact]
    public void CodeSamples_OfAllPages_ArePartOfCompiledFiles()
    {
        var sources = Directory.GetDirectories(Manual.PathOf("client/Samples"))
            .SelectMany(sample => Directory.GetFiles(sample, "*.cs"))
            .Concat(Manual.Find("Snippets.cs"))
            .Append("tests/Integration/Cluster/PlacementTests.cs")
            .Append("tests/Integration/Cluster/HandoverTests.cs");
        var compiled = Unindent(string.Join('\n', sources.Select(Manual.Read)));

        // Others.md shows the clients of other products. Samples match by paragraph, so that a page can omit code.
        var paragraphs = Manual.Pages.Where(page => page != Manual.PathOf("client/Samples/Shop/Others.md"))
            .SelectMany(page => Manual.Blocks(Manual.Read(page), "csharp")).SelectMany(block => block.Split("\n\n")).ToList();

        Assert.NotEmpty(paragraphs);
        Assert.All(paragraphs, code => Assert.True(compiled.Contains(Unindent(code), StringComparison.Ordinal), "not compiled"));

        static string Unindent(string code) => string.Join('\n', code.Trim().Split('\n').Select(line => line.Trim()));
    }

    /// <summary>An interactive zsh, the default shell of macOS, passes a comment to the command as arguments.</summary>
    [Fact]
    public void ShellCommands_OfTheManual_HaveNoTrailingComments()
    {
        var comments = from page in Manual.Pages
                       where page.StartsWith(Manual.PathOf("docs"), StringComparison.Ordinal)
                       from block in Manual.Blocks(Manual.Read(page), "sh")
                       from line in block.Split('\n')
                       where line.TrimStart().Contains(" # ", StringComparison.Ordinal)
                       select $"{page}: {line}";

        Assert.All(comments, comment => Assert.Fail(comment));
    }

    [Fact]
    public void Links_OfAllPages_LeadToFilesAndHeadings()
    {
        var broken = from page in Manual.Pages
                     from link in LinksOf(page)
                     where !Path.Exists(link.File) || (link.Anchor.Length > 0 && !Manual.Anchors(link.File).Contains(link.Anchor))
                     select $"{page}: {link.File}#{link.Anchor}";

        Assert.All(broken, link => Assert.Fail(link));
    }

    [Fact]
    public void Index_Links_IncludeEveryPageOfTheManual()
    {
        var manual = Manual.Pages.Where(page => page.StartsWith(Manual.PathOf("docs"), StringComparison.Ordinal));
        var index = Manual.PathOf("docs/README.md");

        Assert.Equal([index], manual.Except(LinksOf(index).Select(link => link.File)));
    }

    private static IEnumerable<(string File, string Anchor)> LinksOf(string page) =>
        from link in Link().Matches(Manual.Read(page))
        let file = link.Groups[1].Value
        select (file.Length == 0 ? page : Path.GetFullPath(file, Path.GetDirectoryName(page)!), link.Groups[2].Value);

    [GeneratedRegex(@"\]\((?!https?:)([^)#\s]*)#?([^)\s]*)\)")]
    private static partial Regex Link();
}
