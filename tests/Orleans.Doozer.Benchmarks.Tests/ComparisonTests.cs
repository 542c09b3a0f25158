using Doozer.Cli.Bench;
using Orleans.Doozer.Benchmarks.Compare;

namespace Orleans.Doozer.Benchmarks.Tests;

public sealed class ComparisonTests
{
    [Fact]
    public async Task Start_IsMeasuredColdOnNodesOfItsOwnAndNotOnASiloWithoutStore()
    {
        var (store, silo, samples) = (new FakeSystem("doozer", true), new FakeSystem("silo", false), new Samples());
        var settings = new ComparisonSettings(["start"], 1, TimeSpan.FromSeconds(5), TimeSpan.FromSeconds(15), TimeSpan.FromSeconds(20));

        await new Comparison(settings, [store, silo], samples, _ => { }).RunAsync(() => { }, CancellationToken.None);

        Assert.Equal(["start", "1 0 4", "start", "1 0 4", "start", "256 0 8", "start", "256 0 8"], store.Did);
        Assert.Empty(silo.Did);
        Assert.Equal(
            [("doozer", Measures.FirstWritesP50), ("doozer second", Measures.FirstWritesP50), ("doozer", Measures.FirstWrites), ("doozer second", Measures.FirstWrites)],
            samples.All.Select(sample => (sample.System, sample.Measure)));
        Assert.Equal([3.0, 3.0, 100.0, 100.0], samples.All.Select(sample => sample.Value));
    }

    private sealed class FakeSystem(string name, bool takesLoad) : ISystem
    {
        public List<string> Did { get; } = [];

        public string Name => name;

        public string? Absence => null;

        public bool TakesLoad => takesLoad;

        public Task<IRunningSystem> StartAsync(CancellationToken cancellationToken) => new Running(Did).StartAsync(cancellationToken);
    }

    private sealed class Running(List<string> did) : RunningServers("fake", Path.GetTempPath())
    {
        public override IReadOnlyList<string> Protocols => ["first", "second"];

        public override Task<LoadResult?> RunAsync(
            string protocol, LoadPlan plan, TimeSpan warmUp, TimeSpan duration, CancellationToken cancellationToken)
        {
            did.Add($"{plan.Clients} {warmUp.TotalSeconds} {duration.TotalSeconds}");
            return Task.FromResult<LoadResult?>(new LoadResult
            {
                Workload = "put",
                Protocol = protocol,
                Clients = plan.Clients,
                Connections = 1,
                Seconds = duration.TotalSeconds,
                Operations = 800,
                Latency = new Latency(3, 0, 0, 0),
                Errors = new Dictionary<string, long>(),
            });
        }

        protected override Task StartNodesAsync(CancellationToken cancellationToken)
        {
            did.Add("start");
            return Task.CompletedTask;
        }
    }
}
