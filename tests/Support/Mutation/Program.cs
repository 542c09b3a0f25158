using Microsoft.Testing.Platform.Builder;
using Microsoft.Testing.Platform.Capabilities.TestFramework;
using Orleans.Doozer.Mutation;

var tests = XunitCase.Discover(Setting("MUTATION_ASSEMBLIES").Split(Path.PathSeparator), new(Setting("MUTATION_TESTS")));
var runner = new MutantRunner(tests, new(Setting("MUTATION_HISTORY")), new(Setting("STRYKER_MUTANT_FILE")));
var builder = await TestApplication.CreateBuilderAsync(args);
builder.RegisterTestFramework(_ => new TestFrameworkCapabilities(), (_, _) => new PlatformAdapter(runner));
using var application = await builder.BuildAsync();

// The shared clusters of the tests have threads that would keep the process alive.
Environment.Exit(await application.RunAsync());

static string Setting(string name) =>
    Environment.GetEnvironmentVariable(name) ?? throw new InvalidOperationException($"{name} is not set; run .ci/mutate.");
