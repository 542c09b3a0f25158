using System.Diagnostics;
using Xunit.Abstractions;

namespace Orleans.Doozer.Integration.Tests.TestingHost;

/// <summary>Measures the guide's scenarios on a warm cluster, including the creation and disposal of their stores.</summary>
[Trait(Tier.Name, Tier.Scheduled)]
[Collection(nameof(TestClusterBenchmark))]
[CollectionDefinition(nameof(TestClusterBenchmark), DisableParallelization = true)]
public sealed class TestClusterBenchmark(ITestOutputHelper output)
{
    private const int Rounds = 5;

    public static TheoryData<string> Scenarios { get; } =
    [
        .. typeof(ScenarioTests).GetMethods().Where(test => test.IsDefined(typeof(FactAttribute), false))
            .Select(test => test.Name),
    ];

    [Theory]
    [MemberData(nameof(Scenarios))]
    public Task Scenario_OnAWarmCluster_TakesLessThanASecond(string name) => MeasureAsync(name, limitMs: 1000, async () =>
    {
        var test = new ScenarioTests();
        await test.InitializeAsync();
        await (Task)typeof(ScenarioTests).GetMethod(name)!.Invoke(test, null)!;
        await test.DisposeAsync();
    });

    [Fact]
    public Task FiftyIsolatedTests_InTurn_TakeLessThanFiveSeconds() => MeasureAsync("50 tests", limitMs: 5000, async () =>
    {
        var cluster = await TestCluster.WithElections.Value;
        for (var test = 0; test < 50; test++)
        {
            await using var store = await cluster.CreateStoreAsync();
            await store.Connect().Client.SetAsync("/file", "value", Revision.Missing);
            Assert.NotNull(await store.Client.GetAsync("/file"));
        }
    });

    private async Task MeasureAsync(string name, long limitMs, Func<Task> run)
    {
        await run();
        var times = new List<long>();
        for (var round = 0; round < Rounds; round++)
        {
            var watch = Stopwatch.StartNew();
            await run();
            times.Add(watch.ElapsedMilliseconds);
        }

        times.Sort();
        output.WriteLine($"{name}: p50 {times[Rounds / 2]} ms, max {times[^1]} ms");
        Assert.InRange(times[Rounds / 2], 0, limitMs);
    }
}
