using Orleans.Doozer.Benchmarks.CommandLine;
using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.Tests;

public sealed class ComparisonTests
{
    private readonly List<string> _steps = [];
    private readonly Samples _samples = new();

    [Fact]
    public async Task Rounds_TwoSystems_RotateAndRunAllPhasesOnOneCluster()
    {
        await RunAsync([new FakeSystem("a", _steps), new FakeSystem("b", _steps)], rounds: 2, Step("x"), Step("y"));

        Assert.Equal("start a,x,y,stop,start b,x,y,stop,start b,x,y,stop,start a,x,y,stop", string.Join(',', _steps));
    }

    [Fact]
    public async Task Phase_Fails_IsReportedAndTheOthersRun()
    {
        await RunAsync([new FakeSystem("a", _steps)], rounds: 1, new("x", _ => throw new UsageException("no leader")), Step("y"));

        Assert.Equal(["start a", "y", "stop"], _steps);
        Assert.EndsWith("\n\n- a, x: FAILED: no leader\n", ComparisonReport.Format(_samples));
    }

    [Fact]
    public void Report_WithEtcd_HasMediansAndRatiosToEtcd()
    {
        _samples.Add(new Sample("native", "p50", 0.4));
        _samples.Add(new Sample("native", "p50", 9));
        _samples.Add(new Sample("native", "p50", 0.5));
        _samples.Add(new Sample("etcd", "p50", 2));
        _samples.Add(new Sample("native", "own", 12345));

        Assert.Equal(
            """
            | Measure | native | etcd | native / etcd |
            |---------|-------:|-----:|--------------:|
            | p50     |  0.500 | 2.00 |          0.25 |
            | own     | 12,345 |      |               |

            """,
            ComparisonReport.Format(_samples));
    }

    [Fact]
    public void Report_WithoutEtcd_HasRatiosToTheFirstSystem()
    {
        _samples.Add(new Sample("before", "rate", 100));
        _samples.Add(new Sample("after", "rate", 110));

        Assert.Matches(@"after / before \|\n.*\n.* 1\.10 \|\n$", ComparisonReport.Format(_samples));
    }

    [Fact]
    public void Report_SeveralRounds_HasTheRangeOfTheirRatios()
    {
        foreach (var (ours, theirs) in new[] { (4, 1), (3, 3), (6, 2) })
        {
            _samples.Add(new Sample("native", "rate", ours));
            _samples.Add(new Sample("etcd", "rate", theirs));
        }

        Assert.EndsWith(" 2.00 (1.00-4.00) |\n", ComparisonReport.Format(_samples));
        Assert.Contains("| 4.00 (3.00-6.00) | 2.00 (1.00-3.00) |", ComparisonReport.Format(_samples, allRanges: true));
    }

    [Fact]
    public void Options_NameOneSystem_ApplyOnlyToIt()
    {
        var choices = SystemChoice.Parse("a=out/a,b=out/a,etcd", ["b:X=1:2=3"], "a=1.5");

        Assert.Equal([("a", "out/a"), ("b", "out/a"), ("etcd", null)], choices.Select(choice => (choice.Name, choice.Doozerd)));
        Assert.Equal([null, "1:2=3", null], choices.Select(choice => choice.Variables.GetValueOrDefault("X")));
        Assert.Equal([1.5, null, null], choices.Select(choice => choice.WarmUp?.TotalSeconds));
    }

    [Theory]
    [InlineData("consul", null, null, "--systems")]
    [InlineData("etcd=out/doozerd", null, null, "--systems")]
    [InlineData("a=x,a=y", null, null, "--systems")]
    [InlineData("etcd", "native:X=1", null, "--env")]
    [InlineData("etcd", "X=1", null, "--env")]
    [InlineData("etcd", null, "10", "--warm-up")]
    public void Options_Malformed_AreRejected(string systems, string? variable, string? warmUp, string option)
    {
        string[] variables = variable is null ? [] : [variable];

        Assert.StartsWith(option, Assert.Throws<UsageException>(() => SystemChoice.Parse(systems, variables, warmUp)).Message);
    }

    private Phase Step(string name) => new(name, _ =>
    {
        _steps.Add(name);
        return Task.CompletedTask;
    });

    private Task RunAsync(ISystem[] systems, int rounds, params Phase[] phases)
    {
        var settings = new ComparisonSettings(phases, rounds, TimeSpan.Zero, new Dictionary<string, TimeSpan>());
        return new Comparison(settings, systems, _samples.Add, TextWriter.Null).RunAsync(CancellationToken.None);
    }

    private sealed class FakeSystem(string name, List<string> steps) : ISystem, ICluster
    {
        public string Name => name;

        public IReadOnlyList<ChildProcess> Processes => [];

        public IEnumerable<string> Addresses => [];

        public TimeSpan StartupTime => TimeSpan.Zero;

        public Task<ICluster> StartAsync(CancellationToken cancellationToken)
        {
            steps.Add($"start {name}");
            return Task.FromResult<ICluster>(this);
        }

        public Task<int> FindLeaderAsync(CancellationToken cancellationToken) => Task.FromResult(0);

        public Task FillAsync(int keys, CancellationToken cancellationToken) => throw new NotSupportedException();

        public Task<TimeSpan> RestartAsync(CancellationToken cancellationToken) => throw new NotSupportedException();

        public LoadProgram? GetLoadProgram(Workload workload, IEnumerable<int> nodes) => null;

        public ValueTask DisposeAsync()
        {
            steps.Add("stop");
            return ValueTask.CompletedTask;
        }
    }
}
