using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Runtime.Diagnostics;
using Orleans.Doozer.Viewer.Tests.Support;

namespace Orleans.Doozer.Viewer.Tests;

[Collection(nameof(OneNode))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class NewestEventsTests(OneNode one)
{
    [Theory]
    [InlineData(2, 1)]
    [InlineData(3, 0)]
    [InlineData(4, 0)]
    public async Task Newest_WithALimit_ListsTheLastChangesAndWhereTheyStart(int limit, int omitted)
    {
        await using var site = await Site.StartAsync(one.Node);
        var file = $"{one.NewDirectory()}/x";
        long[] written = [await site.SetAsync(file, "1"), await site.SetAsync(file, "2"), await site.SetAsync(file, "3")];

        var page = await site.GetJsonAsync($"/api/events?glob={file}&newest=true&limit={limit}&from={written[0]}");

        var listed = page.GetProperty("events").EnumerateArray().Select(change => change.GetProperty("revision").GetInt64());
        Assert.Equal(written[omitted..], listed);
        Assert.Equal(written[0] + omitted, page.GetProperty("from").GetInt64());
        Assert.Equal(page.GetProperty("at").GetInt64() + 1, page.GetProperty("next").GetInt64());
    }

    [Theory]
    [InlineData("newest=true")]
    [InlineData("wait=30")]
    public async Task Events_InAnyCase_CountOnlyTheMatchingChanges(string mode)
    {
        await using var site = await Site.StartAsync(one.Node);
        var directory = one.NewDirectory();
        var first = await site.SetAsync($"{directory}/other", "1");
        var wanted = await site.SetAsync($"{directory}/Price", "2");
        await site.SetAsync($"{directory}/other", "3");

        var page = await site.GetJsonAsync($"/api/events?glob={directory}/pRICE&ignoreCase=true&limit=1&from={first}&{mode}");

        Assert.Equal(wanted, Assert.Single(page.GetProperty("events").EnumerateArray()).GetProperty("revision").GetInt64());
    }

    [Fact]
    public async Task Newest_WithWait_IsRejected()
    {
        await using var site = await Site.StartAsync(one.Node);

        using var response = await site.GetAsync("/api/events?newest=true&wait=1");

        Assert.Equal(HttpStatusCode.BadRequest, response.StatusCode);
    }

    [Fact]
    public async Task Scan_OfTheHistory_CountsNoWatchEvents()
    {
        await using var site = await Site.StartAsync(one.Node);
        var directory = one.NewDirectory();
        var first = await site.SetAsync($"{directory}/x", "1");
        var meter = one.Node.Services.GetRequiredService<DoozerMetrics>().Meter;
        long counted = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Meter == meter && instrument.Name == DoozerMetrics.WatchEvents)
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, events, _, _) => Interlocked.Add(ref counted, events));
        listener.Start();

        await site.GetJsonAsync("/api/changes");
        await site.GetJsonAsync($"/api/log?path={directory}");
        await site.GetJsonAsync($"/api/events?glob={directory}/x&from={first}&wait=1");

        Assert.Equal(1, Interlocked.Read(ref counted));
    }
}
