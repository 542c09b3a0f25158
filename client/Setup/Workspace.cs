using System.Text.Json;

namespace Doozer.Setup;

/// <summary>A directory with the packages, the two programs and a nuget.config.</summary>
internal sealed class Workspace(string directory)
{
    private const string Packages = "packages";
    private const string Tools = "tools";
    private const string Client = "Orleans.Doozer.Client";

    // The program runs from client/Setup/bin/CONFIGURATION/FRAMEWORK.
    private static readonly string Repository = Path.GetFullPath("../../../../../", AppContext.BaseDirectory);

    public async Task PrepareAsync()
    {
        if ((directory + Path.DirectorySeparatorChar).StartsWith(Repository, StringComparison.Ordinal))
        {
            throw new SetupException($"{directory} is inside the repository, whose build settings would apply to your projects. "
                + "Choose a directory outside it, such as ../doozer-tutorial.");
        }

        Directory.CreateDirectory(directory);
        NuGetConfig.ThrowIfForeign(directory);

        Console.WriteLine("Building the packages. The first build takes a minute or two.");
        var version = await PackAsync();
        await NuGetConfig.WriteAsync(directory, Packages);
        await InstallAsync("doozerd", version);
        await InstallAsync("doozer", version);
        Console.WriteLine($"Version {version} is ready in {directory}");
    }

    /// <summary>Writes a solution filter, so that the build omits the tests and the samples.</summary>
    private static async Task WriteFilterAsync(string file)
    {
        string[] folders =
        [
            .. Directory.GetDirectories(Path.Combine(Repository, "src")),
            .. Directory.GetDirectories(Path.Combine(Repository, "client"), "Orleans.*"),
            Path.Combine(Repository, "client", "Doozer.Cli"),
            Path.Combine(Repository, "silo"),
        ];
        var projects = folders.SelectMany(folder => Directory.GetFiles(folder, "*.csproj"))
            .Select(project => Path.GetRelativePath(Repository, project));
        var filter = new { solution = new { path = Path.Combine(Repository, "Orleans.Doozer.sln"), projects } };
        await File.WriteAllTextAsync(file, JsonSerializer.Serialize(filter));
    }

    /// <summary>Adds this build's packages to those of earlier runs, which projects may still reference.</summary>
    /// <returns>The version of this build.</returns>
    private async Task<string> PackAsync()
    {
        var staging = Directory.CreateTempSubdirectory("doozer-setup-").FullName;
        try
        {
            var filter = Path.Combine(staging, "Packages.slnf");
            await WriteFilterAsync(filter);
            await Dotnet.RunAsync(Repository, "pack", filter, "-c", "Release", "-o", staging, "-p:EnablePackageValidation=false");

            var feed = Directory.CreateDirectory(Path.Combine(directory, Packages)).FullName;
            foreach (var package in Directory.GetFiles(staging, "*.nupkg"))
            {
                File.Copy(package, Path.Combine(feed, Path.GetFileName(package)), overwrite: true);
            }

            var client = Directory.GetFiles(staging, $"{Client}.*.nupkg").Single();
            return Path.GetFileNameWithoutExtension(client)[(Client.Length + 1)..];
        }
        finally
        {
            Directory.Delete(staging, recursive: true);
        }
    }

    private Task<string> InstallAsync(string tool, string version) =>
        Dotnet.RunAsync(directory, "tool", "update", tool, "--version", version, "--tool-path", Tools, "--allow-downgrade");
}
