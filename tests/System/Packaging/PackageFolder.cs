using System.IO.Compression;
using System.Xml.Linq;

namespace Orleans.Doozer.SystemTests;

/// <summary>A local feed with all publishable packages, and new projects that consume it.</summary>
public sealed class PackageFolder : IAsyncLifetime
{
    private const string Client = "Orleans.Doozer.Client";
    private static readonly TimeSpan HangTimeout = TimeSpan.FromMinutes(10);
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-packages-").FullName;

    /// <summary>Gets the version of this build's packages.</summary>
    internal string Version { get; private set; } = "";

    /// <summary>Gets a lower version, which is new in each run because NuGet caches a version forever.</summary>
    internal string OlderVersion { get; } = $"0.0.{TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()}";

    /// <summary>Gets the files of this build's packages, except for the two tools.</summary>
    internal IReadOnlyList<string> Libraries { get; private set; } = [];

    private string ExtraFeed => Path.Combine(_root, "extra");

    public async Task InitializeAsync()
    {
        var packages = Environment.GetEnvironmentVariable("DOOZER_TEST_PACKAGES") ?? Path.Combine(_root, "packages");
        if (!Directory.Exists(packages))
        {
            var solution = Path.Combine(Programs.Root, "Orleans.Doozer.sln");
            await DotnetAsync("pack", solution, "-c", "Release", "--no-build", "-p:EnablePackageValidation=false", "-o", packages);
        }

        var client = Directory.GetFiles(packages, $"{Client}.*.nupkg").Single();
        Version = Path.GetFileNameWithoutExtension(client)[(Client.Length + 1)..];
        Libraries = Directory.GetFiles(packages, "Orleans.Doozer.*.nupkg");
        Directory.CreateDirectory(ExtraFeed);
        await File.WriteAllTextAsync(Path.Combine(_root, "nuget.config"), $"""
            <configuration>
              <packageSources>
                <add key="built" value="{packages}" />
                <add key="extra" value="{ExtraFeed}" />
              </packageSources>
            </configuration>
            """);
    }

    public Task DisposeAsync()
    {
        Directory.Delete(_root, recursive: true);
        var unpacked = Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget/packages");
        var versions = Directory.GetDirectories(unpacked, "orleans.doozer.*")
            .SelectMany(package => new[] { Path.Combine(package, Version), Path.Combine(package, OlderVersion) });
        foreach (var package in versions.Where(Directory.Exists))
        {
            Directory.Delete(package, recursive: true);
        }

        return Task.CompletedTask;
    }

    /// <summary>Adds a package of <see cref="OlderVersion"/> to the feed.</summary>
    /// <param name="id">The package's ID.</param>
    /// <param name="assembly">The content of its assembly.</param>
    /// <param name="dependencies">Its dependencies, each with a version range.</param>
    internal void AddPackage(string id, Stream assembly, params (string Id, string Range)[] dependencies)
    {
        // `dotnet pack` writes the same exclusion, which keeps a dependency's build/ folder from the consumer.
        var lines = dependencies.Select(
            dependency => $"""<dependency id="{dependency.Id}" version="{dependency.Range}" exclude="Build,Analyzers" />""");
        var file = File.Create(Path.Combine(ExtraFeed, $"{id}.{OlderVersion}.nupkg"));
        using var package = new ZipArchive(file, ZipArchiveMode.Create);
        using (var nuspec = new StreamWriter(package.CreateEntry($"{id}.nuspec").Open()))
        {
            nuspec.Write($"""
                <package>
                  <metadata>
                    <id>{id}</id>
                    <version>{OlderVersion}</version>
                    <dependencies><group targetFramework="net11.0">{string.Concat(lines)}</group></dependencies>
                  </metadata>
                </package>
                """);
        }

        using var content = package.CreateEntry($"lib/net11.0/{id}.dll").Open();
        assembly.CopyTo(content);
    }

    /// <summary>Writes a project, which is a console application if it has code and an empty library otherwise.</summary>
    /// <param name="name">The name of the project and of its folder.</param>
    /// <param name="items">The project's references.</param>
    /// <param name="code">The content of its one source file, Program.</param>
    /// <param name="sdk">The project's SDK.</param>
    /// <param name="language">The extension of the source file.</param>
    internal void WriteProject(
        string name, IEnumerable<string> items, string? code = null, string sdk = "Microsoft.NET.Sdk", string language = "cs")
    {
        var directory = Directory.CreateDirectory(Path.Combine(_root, name)).FullName;
        File.WriteAllText(Path.Combine(directory, $"Program.{language}"), code);
        File.WriteAllText(Path.Combine(directory, $"{name}.{language}proj"), $"""
            <Project Sdk="{sdk}">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>{(code is null ? "Library" : "Exe")}</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
                <NuGetAudit>false</NuGetAudit>
              </PropertyGroup>
              <ItemGroup>{string.Concat(items)}</ItemGroup>
            </Project>
            """);
    }

    /// <summary>Builds a project of this folder, whether or not the build succeeds.</summary>
    /// <returns>The result of <c>dotnet build</c>, and the path of the executable.</returns>
    internal async Task<(ProgramResult Build, string Program)> TryBuildAsync(string name, params string[] options)
    {
        var build = await TryDotnetAsync(["build", name, "-c", "Release", .. options]);
        return (build, Path.Combine(_root, name, "bin/Release/net11.0", name));
    }

    /// <summary>Builds a project of this folder, and requires the build to succeed.</summary>
    /// <returns>The path of the executable.</returns>
    internal async Task<string> BuildAsync(string name)
    {
        var (build, program) = await TryBuildAsync(name);
        Assert.True(build.ExitCode == 0, $"{name} did not build: {build.Output}");
        return program;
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

        await DotnetAsync("add", name, "package", Client, "--version", Version, "--no-restore");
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
        await File.WriteAllTextAsync(Path.Combine(_root, name), $"#:package {Client}@{Version}\n{code}");
        return await DotnetAsync("run", name);
    }

    /// <summary>Compiles a single C# file with Native AOT.</summary>
    /// <returns>The path of the executable and the compiler's warnings.</returns>
    internal async Task<(string Program, string Warnings)> CompileAsync(string name)
    {
        var output = await DotnetAsync("publish", name, "-o", "native");
        var warnings = output.Split('\n').Where(line => line.Contains("warning", StringComparison.Ordinal));
        return (Path.Combine(_root, "native", Path.GetFileNameWithoutExtension(name)), string.Join('\n', warnings));
    }

    /// <summary>Returns a project's reference to a package that this repository builds or uses.</summary>
    internal string ReferenceTo(string package) => $"""<PackageReference Include="{package}" Version="{VersionOf(package)}" />""";

    /// <summary>Returns the version of a package that this repository builds or uses.</summary>
    internal string VersionOf(string package)
    {
        if (package.StartsWith("Orleans.Doozer.", StringComparison.Ordinal))
        {
            return Version;
        }

        var versions = XDocument.Load(Path.Combine(Programs.Root, "Directory.Packages.props"));
        var version = versions.Descendants("PackageVersion").Single(line => line.Attribute("Include")!.Value == package).Attribute("Version")!.Value;
        return version.Replace("$(OrleansVersion)", versions.Descendants("OrleansVersion").Single().Value, StringComparison.Ordinal);
    }

    private async Task<string> DotnetAsync(params string[] arguments)
    {
        var result = await TryDotnetAsync(arguments);
        Assert.True(result.ExitCode == 0, $"dotnet {string.Join(' ', arguments)} failed: {result.Output}{result.Error}");
        return result.Output;
    }

    private async Task<ProgramResult> TryDotnetAsync(string[] arguments)
    {
        using var dotnet = Programs.Start("dotnet", arguments, _root);
        dotnet.StandardInput.Close();
        var output = dotnet.StandardOutput.ReadToEndAsync();
        var error = dotnet.StandardError.ReadToEndAsync();
        await dotnet.WaitForExitAsync().WaitAsync(HangTimeout);
        return new ProgramResult(dotnet.ExitCode, await output, await error);
    }
}
