using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

[Collection(OneBrowser.Name)]
public sealed class LockTests(Browser browser, SharedNode node, SharedWritableNode writable, HostedCluster hosted)
{
    [SkippableFact]
    public async Task Locks_HolderLeaves_ShowsTheNextHolderWhateverItsName()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/lock/job/0000000000000001", "2026-12-17T21:00:00Z db1 ./report.sh");
        await site.Client.SetAsync("/lock/job/0000000000000002", "2026-12-17T21:00:01Z <img src=x>\u202e" + new string('w', 500));
        var page = await site.OpenLiveAsync("/locks", new() { ViewportSize = new() { Width = 390, Height = 844 } });
        var job = page.GetByTestId("lock").Filter(new() { Has = page.GetByRole(AriaRole.Link, new() { Name = "job", Exact = true }) });
        await Assertions.Expect(job).ToContainTextAsync("1 waiting");
        await Assertions.Expect(job.Locator("[data-state=holds]")).ToContainTextAsync("db1 ./report.sh");
        Assert.True(await page.EvaluateAsync<int>("() => document.documentElement.scrollWidth") <= 390, "the page is wider than a phone");

        // Keyboard focus survives updates to the surrounding elements.
        var name = job.GetByRole(AriaRole.Link, new() { Name = "job", Exact = true });
        await name.FocusAsync();
        await site.Client.DeleteAsync("/lock/job/0000000000000001");
        await Assertions.Expect(job.Locator("[data-state=holds]")).ToContainTextAsync("<img src=x>U+202Ewww");
        await Assertions.Expect(name).ToBeFocusedAsync();
        await page.Keyboard.PressAsync("Enter");
        await Assertions.Expect(page).ToHaveURLAsync(site.Address + "/tree/lock/job");
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task ForceRelease_HolderHangs_WarnsAndGrantsTheLockToTheNextWaiter()
    {
        await using var site = await writable.VisitAsync(browser);
        await site.Client.SetAsync("/lock/hung/0000000000000001", "2026-12-17T21:00:00Z db1 hangs");
        await site.Client.SetAsync("/lock/hung/0000000000000002", "2026-12-17T21:00:01Z db2 waits");
        var page = await site.OpenSignedInAsync("/locks", Site.ReadWrite);
        var place = page.Locator(".place").Filter(new() { HasText = "db1 hangs" });
        await place.GetByTestId("free").ClickAsync();
        await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("both run until it detects the loss");
        await page.GetByTestId("confirm-free").ClickAsync();
        await Assertions.Expect(page.Locator(".place[data-state=holds]").Filter(new() { HasText = "db2 waits" })).ToHaveCountAsync(1);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Release_OfOneOfTwoReaders_PromisesTheWaiterNothingUntilTheLast()
    {
        await using var site = await writable.VisitAsync(browser);
        await site.Client.SetAsync("/lock/catalog/shared/0000000000000001", "2026-12-17T21:00:00Z first reader");
        await site.Client.SetAsync("/lock/catalog/shared/0000000000000002", "2026-12-17T21:00:00Z second reader");
        await site.Client.SetAsync("/lock/catalog/0000000000000003", "2026-12-17T21:00:01Z writer");
        var page = await site.OpenAsAsync("/locks");
        var readers = page.GetByTestId("lock").Filter(new() { HasText = "catalog" }).Locator("[data-state=shares]");

        await readers.First.GetByTestId("free").ClickAsync();

        await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("1 other holder still shares it");
        await page.GetByTestId("confirm-free").ClickAsync();
        await Assertions.Expect(readers).ToHaveCountAsync(1);
        await readers.GetByTestId("free").ClickAsync();
        await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("The next waiter acquires it");
    }

    [SkippableFact]
    public async Task Locks_UserSearchedAndThenFollowsALinkOfTheOverview_ShowOnlyTheLinkedLock()
    {
        await using var site = await node.VisitAsync(browser);
        await site.Client.SetAsync("/lock/searched/0000000000000001", "2026-12-17T21:00:00Z db1");
        await site.Client.SetManyAsync(2, 2, place => ($"/lock/linked/{place + 1:D16}", "2026-12-17T21:00:00Z db1"));
        var page = await site.OpenLiveAsync("/locks");
        var names = Assertions.Expect(page.GetByTestId("lock").GetByRole(AriaRole.Heading));
        await page.GetByTestId("search").FillAsync("searched");
        await names.ToHaveTextAsync(["searched"]);
        await page.NavigateAsync("/");

        await page.GetByTestId("first-waiting").GetByRole(AriaRole.Link, new() { Name = "linked" }).ClickAsync();

        await names.ToHaveTextAsync(["linked"]);
        Assert.Empty(site.Faults);
    }

    [SkippableFact]
    public async Task Release_IsRefusedAndThenItsHolderFinishes_ClaimsOnlyWhatItKnows()
    {
        await using var user = await hosted.VisitAsync(browser);
        await using var held = await hosted.Client.AcquireLockAsync("finishing");
        var page = await user.OpenAsync("/locks");
        await page.RouteAsync(
            "**/api/file?*",
            route => route.FulfillAsync(new() { Status = 413, Json = new { error = new { message = "try again later" } } }),
            new() { Times = 1 });
        await page.GetByTestId("lock").Filter(new() { HasText = "finishing" }).GetByTestId("free").ClickAsync();

        // The page cannot tell whether a lease is being renewed.
        await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).ToContainTextAsync("its lease then expires within");
        await Assertions.Expect(page.GetByRole(AriaRole.Dialog)).Not.ToContainTextAsync("renewed");
        await page.GetByTestId("confirm-free").ClickAsync();
        await user.Expect("command").ToContainTextAsync("try again later");
        await held.DisposeAsync();
        await page.GetByTestId("confirm-free").ClickAsync();

        await user.Expect("command").ToContainTextAsync("no longer holds the lock");
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Overview_ManyContendedLocks_ListsTheLongestQueuesAndTheTotal()
    {
        await using var user = await hosted.VisitAsync(browser);
        string[] entries =
        [
            .. from number in Enumerable.Range(1, 13)
               from place in Enumerable.Range(1, number == 13 ? 5 : 2)
               select $"/lock/queue-{number:00}/{place:D16}",
        ];
        await Task.WhenAll(entries.Select(path => hosted.Client.SetAsync(path, "2026-12-17T21:00:00Z db1", Revision.Missing)));

        var waiting = (await user.OpenAsync("/")).GetByTestId("first-waiting");

        await Assertions.Expect(waiting.GetByRole(AriaRole.Listitem).First).ToContainTextAsync("queue-13: 4 processes");
        await Assertions.Expect(waiting).ToContainTextAsync("8 of 13");
        await Task.WhenAll(entries.Select(path => hosted.Client.DeleteAsync(path, Revision.Clobber)));
    }
}
