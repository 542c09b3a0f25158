extern alias doozerd;

using System.Reflection;
using System.Reflection.Metadata;
using System.Reflection.Metadata.Ecma335;
using System.Reflection.PortableExecutable;
using System.Text.RegularExpressions;
using Doozer.Cli.Verbs;
using doozerd::Doozer.Silo;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.SystemTests.Documentation;

/// <summary>The reference tables name exactly the options, commands and metrics that the programs have.</summary>
public sealed partial class ReferenceTests
{
    private const string JobNameTag = "doozer.job.name";

    [Fact]
    public void ServerOptions_InTheReference_MatchTheProgram()
    {
        var options = SiloCommandLine.Create().Options.Where(option => !option.Hidden)
            .Select(option => option.Aliases.Prepend(option.Name).ToList()).ToList();
        var documented = Manual.Names(Manual.Section("docs/reference/doozerd.md", "Options"), column: 0).ToList();

        Assert.Empty(documented.Except(options.SelectMany(names => names)));
        Assert.All(options, names => Assert.NotEmpty(names.Intersect(documented)));
    }

    [Fact]
    public void ServerVariables_InTheReference_MatchTheProgram() => AssertSame(
        Setting.OfDoozerd.Select(setting => setting.Variable),
        Manual.Names(Manual.Section("docs/reference/doozerd.md", "Options"), column: 1));

    [Fact]
    public void Commands_InTheReference_MatchTheProgram() => AssertSame(
        VerbList.All.Select(verb => verb.Name),
        Manual.Names(Manual.Section("docs/reference/cli.md", "Commands"), column: 0));

    [Fact]
    public void ServerMetrics_InTheReference_MatchTheInstruments()
    {
        Assembly[] server =
            [typeof(DoozerOptions).Assembly, typeof(DoozerGatewayOptions).Assembly, typeof(DoozerEndpointOptions).Assembly];
        var instruments = server.SelectMany(InstrumentsIn).Select(name => name.Replace('.', '_')).ToHashSet();

        // The Prometheus exporter appends the unit, or "total" for a counter.
        var documented = Manual.Names(Manual.Section("docs/reference/metrics.md", "Server"), column: 0)
            .Select(name => instruments.Contains(name) ? name : Suffix().Replace(name, ""));

        AssertSame(instruments, documented);
    }

    [Fact]
    public void ClientMetrics_InTheReference_MatchTheInstruments() => AssertSame(
        InstrumentsIn(typeof(DoozerClientOptions).Assembly).Except([JobNameTag]),
        Manual.Names(Manual.Section("docs/reference/metrics.md", "Client"), column: 0));

    [Fact]
    public void StreamMetricsAndOptions_InTheReference_MatchThePackage()
    {
        AssertSame(
            InstrumentsIn(typeof(DoozerStreamOptions).Assembly).Except(["doozer.stream.provider", "doozer.stream.queue"]),
            Manual.Names(Manual.Section("docs/reference/metrics.md", "Streams"), column: 0));
        Assert.Empty(typeof(DoozerStreamOptions).GetProperties().Select(property => property.Name)
            .Except(Manual.Names(Manual.Section("docs/reference/streams.md", "Settings"), column: 0)));
    }

    [Fact]
    public void ViewMetrics_InTheReference_MatchTheInstruments() => AssertSame(
        InstrumentsIn(typeof(StateView<>).Assembly).Except(["doozer.view"]),
        Manual.Names(Manual.Section("docs/reference/metrics.md", "Views"), column: 0));

    private static void AssertSame(IEnumerable<string> actual, IEnumerable<string> documented) => Assert.Equal(
        actual.Distinct().Order(StringComparer.Ordinal), documented.Distinct().Order(StringComparer.Ordinal));

    /// <summary>
    /// Reads instrument names from string literals, because some instruments exist only in some configurations.
    /// </summary>
    private static IEnumerable<string> InstrumentsIn(Assembly assembly)
    {
        using var file = new PEReader(File.OpenRead(assembly.Location));
        var reader = file.GetMetadataReader();
        for (var handle = reader.GetNextHandle(default(UserStringHandle)); !handle.IsNil; handle = reader.GetNextHandle(handle))
        {
            if (reader.GetUserString(handle) is var text && Instrument().IsMatch(text))
            {
                yield return text;
            }
        }
    }

    [GeneratedRegex(@"^(doozer|db\.client)(\.[a-z]+)+$")]
    private static partial Regex Instrument();

    [GeneratedRegex("_(total|seconds|bytes)$")]
    private static partial Regex Suffix();
}
