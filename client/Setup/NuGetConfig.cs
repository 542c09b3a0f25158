using System.Text.RegularExpressions;
using System.Xml.Linq;

namespace Doozer.Setup;

/// <summary>
/// Writes a nuget.config that takes Doozer's packages only from the local folder, because their IDs are not reserved on any
/// public feed.
/// </summary>
internal static partial class NuGetConfig
{
    private const string FileName = "nuget.config";
    private const string Source = "doozer";
    private const string Marker = " Written by Orleans.Doozer's client/Setup. ";

    /// <summary>Fails if the directory has a configuration of its own, which must not be overwritten.</summary>
    public static void ThrowIfForeign(string directory)
    {
        var anyCase = new EnumerationOptions { MatchCasing = MatchCasing.CaseInsensitive };
        foreach (var file in Directory.GetFiles(directory, FileName, anyCase))
        {
            if (!File.ReadAllText(file).Contains(Marker, StringComparison.Ordinal))
            {
                throw new SetupException($"{file} already exists. Choose another directory, and then add its packages to this "
                    + "file as docs/getting-started.md shows.");
            }
        }
    }

    /// <summary>Writes the file unless an earlier run did, because the user may have edited it since.</summary>
    public static async Task WriteAsync(string directory, string packages)
    {
        var file = Path.Combine(directory, FileName);
        if (File.Exists(file))
        {
            return;
        }

        // Once there is a mapping, NuGet ignores every source that it does not name.
        var listing = await Dotnet.RunAsync(directory, "nuget", "list", "source");
        var inherited = EnabledSource().Matches(listing).Select(match => match.Groups[1].Value).Where(name => name != Source);
        var local = new XElement("add", new XAttribute("key", Source), new XAttribute("value", packages));
        new XDocument(
            new XComment(Marker),
            new XElement(
                "configuration",
                new XElement("packageSources", local),
                new XElement(
                    "packageSourceMapping",
                    Map(Source, "Orleans.Doozer.*", "doozer", "doozerd"),
                    inherited.Select(name => Map(name, "*"))))).Save(file);
    }

    private static XElement Map(string source, params string[] patterns) => new(
        "packageSource",
        new XAttribute("key", source),
        patterns.Select(pattern => new XElement("package", new XAttribute("pattern", pattern))));

    [GeneratedRegex(@"^\s*\d+\.\s+(.+) \[Enabled\]", RegexOptions.Multiline)]
    private static partial Regex EnabledSource();
}
