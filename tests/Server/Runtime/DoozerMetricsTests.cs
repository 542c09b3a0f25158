using System.Diagnostics.Metrics;
using Orleans.Doozer.Runtime.Diagnostics;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class DoozerMetricsTests
{
    /// <summary>An exporter that had seen both meters would drop the node's metrics when the other meter is disposed.</summary>
    [Fact]
    public void Instruments_OfUnpublishedMetrics_AreInvisibleToListeners()
    {
        var meters = new List<Meter>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            lock (meters)
            {
                meters.Add(instrument.Meter);
            }
        };
        listener.Start();

        using var heard = new DoozerMetrics();
        using var unheard = DoozerMetrics.CreateUnpublished();
        unheard.RecordSync(TimeSpan.FromSeconds(1));

        lock (meters)
        {
            Assert.Contains(heard.Meter, meters);
            Assert.DoesNotContain(unheard.Meter, meters);
        }
    }

    /// <summary>A node may wait for its peers for hours, and an alert never fires on a missing metric.</summary>
    [Fact]
    public void Gauges_StoresAreNotOpen_ReportThatTheNodeIsNotServing()
    {
        using var metrics = new DoozerMetrics { ExpectedStores = ["default"] };
        var told = new Dictionary<string, long>();
        using var listener = new MeterListener
        {
            InstrumentPublished = (instrument, listener) =>
            {
                if (instrument.Meter == metrics.Meter)
                {
                    listener.EnableMeasurementEvents(instrument);
                }
            },
        };
        listener.SetMeasurementEventCallback<long>((instrument, value, tags, _) => told.Add($"{instrument.Name} {tags[0].Value}", value));
        listener.Start();

        listener.RecordObservableInstruments();

        string[] expected = ["doozer.joined default", "doozer.leader default", "doozer.leader.known default", "doozer.voter default", "doozer.writable default"];
        Assert.Equal(expected, told.Keys.Order(StringComparer.Ordinal));
        Assert.All(told.Values, value => Assert.Equal(0, value));
    }
}
