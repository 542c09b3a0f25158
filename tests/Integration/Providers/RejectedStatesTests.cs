using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Providers.Tests;

public sealed class RejectedStatesTests : IDisposable
{
    private readonly LogLines _log = new();
    private readonly FakeTimeProvider _time = new();

    public void Dispose() => _log.Dispose();

    [Theory]
    [InlineData("rejection", 1)]
    [InlineData("serializer", 1)]
    [InlineData("warning", 10)]
    public void Report_Repeated_IsLoggedOnceInAnIntervalForTwentyGrains(string kind, int minutes)
    {
        var states = new RejectedStates("carts", _log.CreateLogger("carts"), _time);
        Action<GrainId> report = kind switch
        {
            "rejection" => grain => states.Report(grain, "rejected"),
            "serializer" => grain => states.ReportSerializerFailure(grain, new FormatException()),
            _ => grain => states.WarnIfNearLimit("cart", grain, "as stored", 75, 100),
        };

        Assert.Equal(1, CountLines(grains: 1));
        _time.Advance(TimeSpan.FromMinutes(minutes) - TimeSpan.FromSeconds(1));
        Assert.Equal(0, CountLines(grains: 1));
        _time.Advance(TimeSpan.FromSeconds(1));
        Assert.Equal(20, CountLines(grains: 25));

        int CountLines(int grains)
        {
            var before = _log.All.Count();
            for (var i = 0; i < grains; i++)
            {
                report(GrainId.Parse($"cart/{i}"));
            }

            return _log.All.Count() - before;
        }
    }

    [Theory]
    [InlineData("carts", "cart/1", false, "blob storage")]
    [InlineData("carts", "cart/1", true, "throttled")]
    [InlineData("PubSubStore", "cart/1", false, "subscriptions")]
    [InlineData("events", "pubsubrendezvous/1", false, "subscriptions")]
    public void Report_LimitIsExceeded_ChoosesTheRemedyForItsCause(string storage, string grain, bool isThrottled, string topic)
    {
        var rejection = new DoozerException(DoozerErrorCode.LimitExceeded, "limit") { IsThrottled = isThrottled };
        var states = new RejectedStates(storage, _log.CreateLogger(storage), _time);

        var error = states.Report("cart", GrainId.Parse(grain), rejection);

        Assert.Contains(topic, error.Message, StringComparison.Ordinal);
    }
}
