using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests when a gap between pushed pages counts as a loss.</summary>
public sealed class OrderedPagesTests : IDisposable
{
    private readonly VirtualTime _time = new();
    private readonly List<int> _passedOn = [];
    private readonly OrderedPages _pages;

    public OrderedPagesTests() => _pages = new(page => _passedOn.Add(page.Pushed), _time);

    public void Dispose() => _pages.Dispose();

    [Theory]
    [InlineData(new[] { 2, 1, 0 })]
    [InlineData(new[] { 0, 1, 0, 2, 2 })]
    public void Pages_AreReorderedOrRepeated_LeaveNoGap(int[] arrivals)
    {
        Array.ForEach(arrivals, Add);
        _time.Advance(OrderedPages.GapTimeout);
        Assert.False(_pages.AreComplete.IsCompleted);

        _pages.Expect(3);

        Assert.True(ResultOf(_pages.AreComplete));
        Assert.Equal([0, 1, 2], _passedOn);
    }

    [Fact]
    public void Gap_FollowsAClosedOne_TimesOutAndDropsLatePages()
    {
        Array.ForEach([1, 0, 3], Add);

        _time.Advance(OrderedPages.GapTimeout);
        Add(2);

        Assert.False(ResultOf(_pages.AreComplete));
        Assert.Equal([0, 1], _passedOn);
    }

    [Fact]
    public void LastPage_NeverArrives_IsLost()
    {
        Add(0);
        _pages.Expect(2);

        _time.Advance(OrderedPages.GapTimeout);

        Assert.False(ResultOf(_pages.AreComplete));
    }

    [Fact]
    public void Dispose_DuringAGap_StopsItsTimer()
    {
        Add(1);

        _pages.Dispose();
        _time.Advance(OrderedPages.GapTimeout);

        Assert.False(_pages.AreComplete.IsCompleted);
    }

    private void Add(int number) => _pages.Add(Page("", 1) with { Pushed = number });
}
