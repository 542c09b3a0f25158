using Doozer.Silo.Threading;

namespace Doozer.Silo.Tests;

/// <summary>Tests when a node limits its thread pool and when it expands it.</summary>
public sealed class ThreadPoolSizerTests
{
    private readonly FakePool _pool = new();

    [Theory]
    [InlineData(1, 4, 1)]
    [InlineData(2, 4, 1)]
    [InlineData(16, 16, 8)]
    public void Check_IdleAfterStartup_LimitsThePoolToHalfOfTheProcessors(int processors, int expanded, int limited)
    {
        var sizer = new ThreadPoolSizer(_pool, processors);

        sizer.Check();
        sizer.Check();

        Assert.Equal([$"expand {expanded}", $"limit {limited}"], _pool.Changes);
    }

    [Fact]
    public void Check_BusyPoolKeepsUp_KeepsTheLimit()
    {
        var sizer = CreateLimited();
        _pool.BusyThreads = 1;

        sizer.Check();

        Assert.Empty(_pool.Changes);
    }

    [Fact]
    public void Check_OnlyThreadIsBlocked_ExpandsThePoolUntilItIsFree()
    {
        var sizer = CreateLimited();
        (_pool.BusyThreads, _pool.KeepsUp) = (1, false);

        sizer.Check();
        _pool.KeepsUp = true;
        sizer.Check();
        Assert.Equal(["expand 4"], _pool.Changes);

        _pool.BusyThreads = 0;
        sizer.Check();
        Assert.Equal(["expand 4", "limit 1"], _pool.Changes);
    }

    private ThreadPoolSizer CreateLimited()
    {
        var sizer = new ThreadPoolSizer(_pool, processors: 2);
        sizer.Check();
        _pool.Changes.Clear();
        return sizer;
    }

    private sealed class FakePool : IWorkerPool
    {
        public List<string> Changes { get; } = [];

        public int BusyThreads { get; set; }

        public bool KeepsUp { get; set; } = true;

        public bool RunsWorkWithin(TimeSpan timeout) => KeepsUp;

        public void Limit(int threads) => Changes.Add($"limit {threads}");

        public void Expand(int threads) => Changes.Add($"expand {threads}");
    }
}
