using System.Xml.Linq;

namespace Orleans.Doozer.SystemTests;

/// <summary>A local feed with all publishable packages, and new projects that consume it.</summary>
public sealed class PackageFolder : IAsyncLifetime
{
    private const string Client = "Orleans.Doozer.Client";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-packages-").FullName;
    private string _version = "";

    public async Task InitializeAsync()
    {
        var packages = Environment.GetEnvironmentVariable("DOOZER_TEST_PACKAGES") ?? Path.Combine(_root, "packages");
        if (!Directory.Exists(packages))
        {
            await DotnetAsync("pack", Path.Combine(Programs.Root, "Orleans.Doozer.sln"), "-c", "Release", "--no-build", "-o", packages);
        }

        _version = Path.GetFileNameWithoutExtension(Directory.GetFiles(packages, $"{Client}.*.nupkg").Single())[(Client.Length + 1)..];
        await DotnetAsync("new", "nugetconfig");
        await DotnetAsync("nuget", "add", "source", packages, "--name", "here", "--configfile", "nuget.config");
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        var unpacked = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget/packages");
        foreach (var package in Directory.GetDirectories(unpacked, "orleans.doozer.*").Select(package => Path.Combine(package, _version)).Where(Directory.Exists))
        {
            Directory.Delete(package, recursive: true);
        }

        return Task.CompletedTask;
    }

    /// <summary>Creates a project from an SDK template, adds the client package, and builds it.</summary>
    /// <param name="template">The template's name.</param>
    /// <param name="name">The project's name.</param>
    /// <param name="files">The source files that replace the template's.</param>
    /// <param name="others">Additional packages, in the versions that this repository uses.</param>
    /// <returns>The path of the executable.</returns>
    internal async Task<string> BuildAsync(string template, string name, Dictionary<string, string> files, IEnumerable<string> others)
    {
        await DotnetAsync("new", template, "-o", name, "--no-restore");
        foreach (var file in Directory.GetFiles(Path.Combine(_root, name), "*.cs"))
        {
            File.Delete(file);
        }

        foreach (var (file, code) in files)
        {
            await File.WriteAllTextAsync(Path.Combine(_root, name, file), code);
        }

        await DotnetAsync("add", name, "package", Client, "--version", _version, "--no-restore");
        foreach (var package in others)
        {
            await DotnetAsync("add", name, "package", package, "--version", VersionOf(package), "--no-restore");
        }

        await DotnetAsync("build", name, "-c", "Release", "-o", Path.Combine(name, "out"));
        return Path.Combine(_root, name, "out", name);
    }

    /// <summary>Runs a single C# file with <c>dotnet run file.cs</c>.</summary>
    /// <returns>The program's output.</returns>
    internal async Task<string> RunAsync(string name, string code)
    {
        await File.WriteAllTextAsync(Path.Combine(_root, name), $"#:package {Client}@{_version}\n{code}");
        return await DotnetAsync("run", name);
    }

    /// <summary>Compiles a single C# file with Native AOT.</summary>
    /// <returns>The path of the executable and the compiler's warnings.</returns>
    internal async Task<(string Program, string Warnings)> CompileAsync(string name)
    {
        var said = await DotnetAsync("publish", name, "-o", "native");
        return (Path.Combine(_root, "native", Path.GetFileNameWithoutExtension(name)), string.Join('\n', said.Split('\n').Where(line => line.Contains("warning", StringComparison.Ordinal))));
    }

    private string VersionOf(string package)
    {
        if (package.StartsWith("Orleans.Doozer.", StringComparison.Ordinal))
        {
            return _version;
        }

        var versions = XDocument.Load(Path.Combine(Programs.Root, "Directory.Packages.props"));
        var version = versions.Descendants("PackageVersion").Single(line => line.Attribute("Include")!.Value == package).Attribute("Version")!.Value;
        return version.Replace("$(OrleansVersion)", versions.Descendants("OrleansVersion").Single().Value, StringComparison.Ordinal);
    }

    private async Task<string> DotnetAsync(params string[] arguments)
    {
        using var dotnet = Programs.Start("dotnet", arguments, _root);
        dotnet.StandardInput.Close();
        var output = dotnet.StandardOutput.ReadToEndAsync();
        var error = dotnet.StandardError.ReadToEndAsync();
        await dotnet.WaitForExitAsync().WaitAsync(TimeSpan.FromMinutes(3));
        Assert.True(dotnet.ExitCode == 0, $"dotnet {string.Join(' ', arguments)}: {await output}{await error}");
        return await output;
    }
}
