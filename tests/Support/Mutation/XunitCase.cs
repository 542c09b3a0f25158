using System.Reflection;
using System.Runtime.InteropServices;
using System.Runtime.Loader;
using System.Text.RegularExpressions;
using Xunit.Abstractions;
using Xunit.Sdk;

namespace Orleans.Doozer.Mutation;

/// <summary>One test method of another test project, with all rows of its theory.</summary>
internal sealed class XunitCase(IXunitTestCase test)
{
    public string Name { get; } = $"{test.TestMethod.TestClass.Class.Name}.{test.Method.Name}";

    /// <summary>Finds the tests of tiers 1 and 2 whose names match.</summary>
    public static List<XunitCase> Discover(string[] assemblies, Regex names)
    {
        var found = new List<IXunitTestCase>();
        foreach (var path in assemblies)
        {
            var completed = new TaskCompletionSource();
            using var framework = new XunitTestFramework(new NullMessageSink());
            var sink = new Sink(message =>
            {
                if (message is ITestCaseDiscoveryMessage discovery)
                {
                    found.Add((IXunitTestCase)discovery.TestCase);
                }
                else if (message is IDiscoveryCompleteMessage)
                {
                    completed.SetResult();
                }

                return true;
            });
            framework.GetDiscoverer(Reflector.Wrap(Load(path))).Find(includeSourceInformation: false, sink, new Options());
            completed.Task.Wait();
        }

        found.RemoveAll(test => test.Traits.GetValueOrDefault("Tier", []).Contains("Scheduled"));
        return [.. found.Select(test => new XunitCase(test)).Where(test => names.IsMatch(test.Name))];
    }

    /// <summary>Runs the test with new fixtures, and returns the message of its first failure, if any.</summary>
    public async Task<string?> RunAsync()
    {
        string? failure = null;
        var sink = new Sink(message =>
        {
            if (message is IFailureInformation information)
            {
                failure ??= ExceptionUtility.CombineMessages(information);
            }

            return failure is null;
        });
        var assembly = test.TestMethod.TestClass.TestCollection.TestAssembly;
        using var runner = new XunitTestAssemblyRunner(assembly, [test], new NullMessageSink(), sink, new Options());
        await runner.RunAsync();
        return failure;
    }

    // The runtime asks only for the assemblies that this program lacks, so the tests get the mutated one from its folder.
    private static Assembly Load(string path)
    {
        var resolver = new AssemblyDependencyResolver(path);
        AssemblyLoadContext.Default.Resolving += (context, name) =>
            resolver.ResolveAssemblyToPath(name) is { } file ? context.LoadFromAssemblyPath(file) : null;
        AssemblyLoadContext.Default.ResolvingUnmanagedDll += (_, name) =>
            resolver.ResolveUnmanagedDllToPath(name) is { } file ? NativeLibrary.Load(file) : 0;
        return AssemblyLoadContext.Default.LoadFromAssemblyPath(path);
    }

    private sealed class Sink(Func<IMessageSinkMessage, bool> receive) : LongLivedMarshalByRefObject, IMessageSink
    {
        public bool OnMessage(IMessageSinkMessage message) => receive(message);
    }

    private sealed class Options : ITestFrameworkDiscoveryOptions, ITestFrameworkExecutionOptions
    {
        private readonly Dictionary<string, object?> _values = new()
        {
            ["xunit.discovery.PreEnumerateTheories"] = false,
            ["xunit.execution.SynchronousMessageReporting"] = true,
        };

        public TValue GetValue<TValue>(string name) => (TValue)_values.GetValueOrDefault(name)!;

        public void SetValue<TValue>(string name, TValue value) => _values[name] = value;
    }
}
