using System.CodeDom.Compiler;
using System.CommandLine;
using System.Runtime.CompilerServices;
using System.Text.Json;
using Mono.Cecil;

namespace Orleans.Doozer.SystemTests.Released;

/// <summary>Finds the methods and operators of the supported API that no test executes.</summary>
internal static class ApiCoverage
{
    public static Command CreateCommand()
    {
        var folder = new Argument<DirectoryInfo>("folder") { Description = "The folder with coverlet's JSON reports." };
        var command = new Command("coverage", "Fails if no test executed a public method.") { folder.AcceptExistingOnly() };
        command.SetAction(parsed => Check(parsed.GetRequiredValue(folder)));
        return command;
    }

    private static int Check(DirectoryInfo folder)
    {
        var lines = folder.EnumerateFiles("coverage.json", SearchOption.AllDirectories).SelectMany(ReadReport).ToHashSet();
        foreach (var assembly in lines.GroupBy(line => line.Assembly).OrderBy(group => group.Key, StringComparer.Ordinal))
        {
            var total = assembly.DistinctBy(line => (line.Method, line.Number)).Count();
            Console.WriteLine($"{100 * assembly.Count(line => line.IsExecuted) / total,3}% of the lines of {assembly.Key}");
        }

        var executed = lines.Where(line => line.IsExecuted).Select(line => line.Method).ToHashSet();
        var methods = FindLibraries().SelectMany(ReadPublicMethods).ToList();
        var missed = methods.FindAll(method => !executed.Contains(method.Body));
        missed.ForEach(method => Console.WriteLine($"no test executes {method.Name}"));
        Console.WriteLine($"tests execute {methods.Count - missed.Count} of {methods.Count} public methods");
        return methods.Count > 0 && missed.Count == 0 ? 0 : 1;
    }

    private static IEnumerable<Line> ReadReport(FileInfo report) =>
        from assembly in JsonElement.Parse(File.ReadAllBytes(report.FullName)).EnumerateObject()
        from file in assembly.Value.EnumerateObject()
        from type in file.Value.EnumerateObject()
        from method in type.Value.EnumerateObject()
        from line in method.Value.GetProperty("Lines").EnumerateObject()
        select new Line(assembly.Name, method.Name, line.Name, line.Value.GetInt32() > 0);

    /// <summary>Finds the built libraries that have an API reference.</summary>
    private static IEnumerable<string> FindLibraries()
    {
        foreach (var pages in Directory.GetDirectories(Path.Combine(Programs.Root, "docs/api")).Order(StringComparer.Ordinal))
        {
            var name = $"Orleans.Doozer.{Path.GetFileName(pages)}";
            string[] projects = [Path.Combine(Programs.Root, "src", name), Path.Combine(Programs.Root, "client", name)];
            yield return Path.Combine(projects.Single(Directory.Exists), "bin", Programs.Configuration, "net11.0", $"{name}.dll");
        }
    }

    private static IEnumerable<(string Name, string Body)> ReadPublicMethods(string library)
    {
        using var module = ModuleDefinition.ReadModule(library, new ReaderParameters { ReadSymbols = true });
        foreach (var method in module.GetTypes().Where(IsSupported).SelectMany(type => type.Methods).Where(IsPublicMethod))
        {
            // Abstract methods have no lines.
            var body = BodyOf(method);
            if (body.DebugInformation.SequencePoints.Any(point => !point.IsHidden))
            {
                yield return (method.FullName, body.FullName);
            }
        }
    }

    private static bool IsSupported(TypeDefinition type)
    {
        if (type.IsNested)
        {
            return type.IsNestedPublic && IsSupported(type.DeclaringType);
        }

        return type.IsPublic && !PublicTypes.IsEngine(type.FullName);
    }

    // Coverlet omits constructors that only initialize properties, so constructors cannot be checked.
    private static bool IsPublicMethod(MethodDefinition method) =>
        method is { IsPublic: true, IsConstructor: false, SemanticsAttributes: MethodSemanticsAttributes.None }
        && !method.CustomAttributes.Any(attribute =>
            attribute.AttributeType.Name is nameof(CompilerGeneratedAttribute) or nameof(GeneratedCodeAttribute));

    /// <summary>Follows an asynchronous method or an iterator to its state machine, which has its lines.</summary>
    private static MethodDefinition BodyOf(MethodDefinition method)
    {
        var attribute = method.CustomAttributes.FirstOrDefault(
            attribute => attribute.AttributeType.Name.EndsWith(nameof(StateMachineAttribute), StringComparison.Ordinal));
        if (attribute?.ConstructorArguments[0].Value is not TypeReference machine)
        {
            return method;
        }

        return machine.Resolve().Methods.Single(member => member.Name == nameof(IAsyncStateMachine.MoveNext));
    }

    private readonly record struct Line(string Assembly, string Method, string Number, bool IsExecuted);
}
