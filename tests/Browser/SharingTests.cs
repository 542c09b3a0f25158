using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Tests the pages of services and of access tokens.</summary>
[Collection(OneBrowser.Name)]
public sealed class SharingTests(Browser browser, SharedWritableNode node)
{
    [SkippableFact]
    public async Task Services_InstanceIsAdded_ListsItsAddressAsText()
    {
        await using var site = await node.VisitAsync(browser);
        var instance = $"/service/web%20shop/{Guid.Empty:N}";
        await site.Client.SetAsync(instance, "http://10.0.0.7:5000");
        await site.Client.SetAsync(instance + "-1", "https://10.0.0.7:5001");
        var page = await site.OpenSignedInAsync("/services", Site.ReadWrite);
        var service = page.GetByTestId("service");
        await Assertions.Expect(service).ToContainTextAsync("web shop1 instance");

        await site.Client.SetAsync("/service/web%20shop/other", "<b>http://10.0.0.8</b>", "shop@web-3");

        await Assertions.Expect(service).ToContainTextAsync("2 instances");
        await Assertions.Expect(service.GetByTestId("instance").Last).ToHaveTextAsync("<b>http://10.0.0.8</b>");
        await Assertions.Expect(service.GetByTestId("instance-owner").Last).ToContainTextAsync("shop@web-3");
        await Assertions.Expect(service.GetByTestId("instance-age").Last).ToContainTextAsync(" s");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Tokens_OneHasLimits_ShowsThemWithTheUsage()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/ctl/access/limited", "key none\nread /config/**\nwrite /shop/**\n");
        await site.Client.SetAsync("/ctl/quota/limited", "quota=10485760\nrate=500\n");

        var page = await site.OpenSignedInAsync("/tokens", Site.ReadWrite);

        var token = page.GetByTestId("token").Filter(new() { HasText = "limited" });
        await Assertions.Expect(token.GetByTestId("token-permissions")).ToHaveTextAsync("Read/config/**Read and write/shop/**");
        await Assertions.Expect(token).ToContainTextAsync("Uses 0 bytes of 10 MiB.");
        await Assertions.Expect(token).ToContainTextAsync("At most 500 changes per second");
        Assert.Empty(site.Faults);
    }
}
