using System.CommandLine;
using System.IO.Compression;
using System.Text;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>Records the packages, names and sample application of a release, for later builds to be compared with.</summary>
internal static class Baseline
{
    public const string Application = "application.zip";
    private const string ApiFolder = "Api";

    private static readonly string[] Projects =
    [
        "src/Orleans.Doozer.Abstractions", "client/Orleans.Doozer.Client", "src/Orleans.Doozer.Security", "src/Orleans.Doozer.TestingHost",
        "client/Orleans.Doozer.Aspire.Hosting", "src/Orleans.Doozer.Consensus", "src/Orleans.Doozer.Runtime", "src/Orleans.Doozer.Clustering",
        "src/Orleans.Doozer.Gateway", "src/Orleans.Doozer.Viewer", "client/Orleans.Doozer.Providers",
        "client/Orleans.Doozer.DataProtection", "src/Orleans.Doozer.Server", "src/Orleans.Doozer.Embedded",
        "src/Orleans.Doozer.KeyStore", "src/Orleans.Doozer.Migration", "client/Orleans.Doozer.Streaming",
    ];

    /// <summary>Gets the commits whose data is recorded. Each has a folder of that name.</summary>
    public static IEnumerable<string> Commits =>
        new DirectoryInfo(PublicTypes.Folder).GetDirectories().Select(folder => folder.Name)
            .Where(name => name != ApiFolder).Order(StringComparer.Ordinal);

    /// <summary>Gets the commit of the release, which is the only one with a recorded application.</summary>
    public static string Release => Commits.Single(commit => File.Exists(PathOf(commit, Application)));

    public static Command CreateCommand()
    {
        var root = new Argument<string>("root") { Description = "A copy of the released version, built for release." };
        var commit = new Argument<string>("commit") { Description = "Its short commit hash, which names the baseline's folder." };
        var command = new Command("keep", "Records the compatibility baseline of a release.") { root, commit };
        command.SetAction(parsed => Keep(Path.GetFullPath(parsed.GetRequiredValue(root)), parsed.GetRequiredValue(commit)));
        return command;
    }

    /// <summary>Gets the path of a file of the API baseline.</summary>
    public static string ApiPathOf(string name) => PathOf(ApiFolder, name);

    /// <summary>Gets the path of a file that was recorded for a release.</summary>
    public static string PathOf(string commit, string name) => Path.Combine(PublicTypes.Folder, commit, name);

    /// <summary>Returns the assemblies of the packages that applications compile against.</summary>
    /// <param name="root">A built copy of the repository.</param>
    public static IEnumerable<string> Assemblies(string root) =>
        Projects.Select(project => Path.Combine(root, project, "obj", Programs.Configuration, "net11.0/ref", $"{Path.GetFileName(project)}.dll"));

    /// <summary>Replaces the API baseline and the sample application with those of a release.</summary>
    /// <param name="root">A built copy of the release, with its sample.</param>
    /// <param name="commit">The name of the release's folder.</param>
    public static void Keep(string root, string commit)
    {
        File.Delete(PathOf(Release, Application));
        Directory.CreateDirectory(Path.Combine(PublicTypes.Folder, commit));
        foreach (var file in Assemblies(root))
        {
            var name = Path.GetFileNameWithoutExtension(file);
            using var package = Create(ApiPathOf($"packages/{name}.nupkg"));
            Add(package, $"{name}.nuspec", Encoding.UTF8.GetBytes(
                $"<package><metadata><id>{name}</id><version>0.1.0</version><authors>us</authors><description>To compare with.</description></metadata></package>"));
            Add(package, $"lib/net11.0/{name}.dll", PublicTypes.Strip(file));
        }

        using (var application = Create(PathOf(commit, Application)))
        {
            var sample = Path.Combine(root, "client/Samples/Shop/bin", Programs.Configuration, "net11.0");
            var libraries = Directory.GetFiles(sample, "Orleans.Doozer.*.dll").Order(StringComparer.Ordinal);
            foreach (var file in libraries.Prepend(Path.Combine(sample, "shop.dll")))
            {
                Add(application, Path.GetFileName(file), File.ReadAllBytes(file));
            }
        }

        foreach (var (file, read) in Names.ByFile)
        {
            File.WriteAllLines(ApiPathOf(file), read().Distinct().Order(StringComparer.Ordinal));
        }
    }

    private static ZipArchive Create(string path) => new(File.Create(path), ZipArchiveMode.Create);

    private static void Add(ZipArchive package, string name, byte[] content)
    {
        var entry = package.CreateEntry(name, CompressionLevel.SmallestSize);
        entry.LastWriteTime = new DateTimeOffset(2000, 1, 1, 0, 0, 0, TimeSpan.Zero);
        using var stream = entry.Open();
        stream.Write(content);
    }
}
