using System.Text.Json;

namespace Orleans.Doozer.Aspire.Hosting;

/// <summary>Finds this package's version, which is also the version of the matching <c>doozerd</c> tool.</summary>
internal static class PackageVersion
{
    private static readonly string Package = $"{typeof(PackageVersion).Assembly.GetName().Name}/";

    /// <summary>
    /// Reads the version from the program's <c>deps.json</c>, because a package gets its version after its assembly is built.
    /// </summary>
    /// <returns>Null if the program has no such file.</returns>
    public static string? Find() => (AppContext.GetData("APP_CONTEXT_DEPS_FILES") as string ?? "").Split(';').Where(File.Exists)
        .Select(file => Read(File.ReadAllBytes(file))).FirstOrDefault(version => version is not null);

    public static string? Read(ReadOnlyMemory<byte> packages)
    {
        using var document = JsonDocument.Parse(packages);
        return document.RootElement.GetProperty("libraries").EnumerateObject().Select(library => library.Name)
            .FirstOrDefault(name => name.StartsWith(Package, StringComparison.OrdinalIgnoreCase))?[Package.Length..];
    }
}
