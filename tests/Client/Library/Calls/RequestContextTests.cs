using Orleans.Doozer.Grains;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Tests which calls carry the application's <see cref="RequestContext"/>.</summary>
public sealed class RequestContextTests
{
    [Fact]
    public async Task Call_ThroughTheApplicationsCluster_CarriesTheContext() =>
        Assert.Equal("acme", await GetSentTenantAsync(grains => new DoozerClient(grains, time: new VirtualTime())));

    [Fact]
    public async Task Call_ThroughADedicatedTransport_OmitsTheContext() => Assert.Null(await GetSentTenantAsync(grains => new(
        options => new OrleansTransport(() => grains, options, clearsContext: true),
        null, new ClusterConnection(), new VirtualTime(), null, null)));

    private static async Task<object?> GetSentTenantAsync(Func<IGrainFactory, DoozerClient> createClient)
    {
        var (grains, store) = FakeStore.Create();
        object? sent = "no call";
        store.OnGet = _ =>
        {
            sent = RequestContext.Get("tenant");
            return new GetReply(new ReadStatus(DoozerErrorCode.None, null, new Revision(5), 7), null);
        };
        await using var client = createClient(grains);
        RequestContext.Set("tenant", "acme");

        await client.GetAsync("/a");

        Assert.Equal("acme", RequestContext.Get("tenant"));
        return sent;
    }
}
