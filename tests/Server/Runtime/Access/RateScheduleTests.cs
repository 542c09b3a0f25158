using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class RateScheduleTests
{
    private const int Rate = 100;
    private readonly RateSchedule _schedule = new();

    [Fact]
    public void TryReserve_ManyWritesAtOnce_AdmitsABurstThenDelaysThenRejects()
    {
        var delays = Enumerable.Range(0, 200).Select(_ => _schedule.TryReserve(TimeSpan.Zero, 1, Rate)).ToList();

        Assert.All(delays[..101], delay => Assert.Equal(TimeSpan.Zero, delay));
        Assert.Equal(Enumerable.Range(1, 50).Select(step => (TimeSpan?)TimeSpan.FromMilliseconds(10 * step)), delays[101..151]);
        Assert.All(delays[151..], delay => Assert.Null(delay));
    }

    [Fact]
    public void TryReserve_AfterALongPause_HasSavedOnlyOneBurst()
    {
        var admitted = Enumerable.Range(0, 1000).Count(_ => _schedule.TryReserve(TimeSpan.FromHours(1), 1, Rate) is not null);

        Assert.Equal(151, admitted);
    }

    [Fact]
    public void TryReserve_TransactionLargerThanTheRate_PassesAndBlocksLaterWrites()
    {
        Assert.Equal(TimeSpan.Zero, _schedule.TryReserve(TimeSpan.Zero, 128, rate: 1));

        Assert.Null(_schedule.TryReserve(TimeSpan.FromSeconds(124), 1, rate: 1));
        Assert.Equal(TimeSpan.Zero, _schedule.TryReserve(TimeSpan.FromSeconds(127), 1, rate: 1));
    }

    [Fact]
    public void TryReserve_LoneWriterOfFullTransactions_IsDelayedToTheRate()
    {
        var now = TimeSpan.Zero;
        for (var i = 0; i < 11; i++)
        {
            now += Assert.NotNull(_schedule.TryReserve(now, 128, Rate));
        }

        Assert.Equal(TimeSpan.FromMilliseconds(11_800), now);
    }

    [Fact]
    public void Reserve_DataHasUsedUpTheRate_CoordinationPassesAndDataPaysForIt()
    {
        var rate = new TokenRate();
        rate.Reserve(TimeSpan.Zero, WriteClass.Data, 128, rate: 1);

        Assert.Equal((true, TimeSpan.Zero), rate.Reserve(TimeSpan.Zero, WriteClass.Acquisition, 10, rate: 1));
        Assert.Equal((true, TimeSpan.Zero), rate.Reserve(TimeSpan.Zero, WriteClass.Completion, 2, rate: 1));
        Assert.Equal((false, TimeSpan.FromSeconds(11)), rate.Reserve(TimeSpan.Zero, WriteClass.Acquisition, 1, rate: 1));
        Assert.Equal((false, TimeSpan.FromSeconds(139)), rate.Reserve(TimeSpan.Zero, WriteClass.Data, 1, rate: 1));
    }

    [Fact]
    public void Refund_ChangesWereNotMade_FreesTheirTime()
    {
        _schedule.TryReserve(TimeSpan.Zero, 128, rate: 1);

        _schedule.Refund(127, rate: 1);

        Assert.Equal(TimeSpan.Zero, _schedule.TryReserve(TimeSpan.Zero, 1, rate: 1));
    }

    [Theory]
    [InlineData(1, 10_000, 0)]
    [InlineData(1, 100, 250)]
    [InlineData(10_000, 1, 0)]
    public void TryReserve_RateChanged_PaysTheDebtAtTheHigherRate(long before, long after, int delayMs)
    {
        _schedule.TryReserve(TimeSpan.FromHours(1), 125, before);

        Assert.Equal(TimeSpan.FromMilliseconds(delayMs), _schedule.TryReserve(TimeSpan.FromHours(1), 1, after));
    }

    [Fact]
    public void Charge_AfterALongPause_DelaysLaterWrites()
    {
        _schedule.Charge(TimeSpan.Zero, 1, Rate);

        _schedule.Charge(TimeSpan.FromHours(1), 3 * Rate, Rate);

        Assert.Equal(TimeSpan.FromSeconds(2), _schedule.GetDelay(TimeSpan.FromHours(1), Rate));
    }

    [Fact]
    public void Refund_RateHasRisenMeanwhile_ReturnsOnlyWhatTheChangesStillCost()
    {
        _schedule.Charge(TimeSpan.Zero, Rate, rate: 1);
        _schedule.Charge(TimeSpan.Zero, 3 * Rate, Rate);

        _schedule.Refund(Rate, rate: 1);

        Assert.Equal(TimeSpan.FromSeconds(2), _schedule.GetDelay(TimeSpan.Zero, Rate));
    }
}
