using System.Text.RegularExpressions;
using Microsoft.Playwright;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Faults between the transactions of one retry. Each batch must return to its queue exactly once.</summary>
[Collection(OneBrowser.Name)]
public sealed class BulkRetryTests(Browser browser, HostedCluster hosted)
{
    private const string Root = "/orleans-stream/bulk/events";
    private const int Batches = 150;

    // Each batch of this size gets a transaction of its own.
    private const int BatchBytes = 33_000;

    private DoozerTestStore Store => hosted.Cluster.DefaultStore;

    [SkippableFact]
    public Task Retry_LeaderChanges_QueuesEachBatchOnce() => RetryAsync(async _ =>
    {
        var leader = await Store.LeaderAsync();
        await Store.PartitionNodeAsync(leader.Index);
        Assert.NotEqual(leader.Index, (await Store.LeaderAsync()).Index);
    });

    [SkippableFact]
    public Task Retry_QuorumIsLostAndReturns_QueuesEachBatchOnce() => RetryAsync(user =>
    {
        Store.LoseQuorum();
        return user.Expect("streams-summary").ToContainTextAsync("The current state is unknown");
    });

    [SkippableFact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public Task Retry_QuorumIsLostUntilItFails_ReportsItsProgressAndCanBeRepeated() => RetryAsync(user =>
    {
        Store.LoseQuorum();

        // A fast machine may have completed the retry before the fault.
        var outcomes = user.Page.Locator("dialog .command .warning, [data-testid=repair-result] .notice");
        return Assertions.Expect(outcomes).ToContainTextAsync(new Regex($@"\d+ of {Batches} batches were|^Retried {Batches} "));
    });

    private async Task RetryAsync(Func<Visitor, Task> disturb)
    {
        await using var user = await hosted.VisitAsync(browser);
        string[] names = [.. Enumerable.Range(1, Batches).Select(id => $"{id:D16}")];
        var batch = $"batch/1 orders 1 0\n{new string('x', BatchBytes)}";
        await Task.WhenAll(names.Select(name => hosted.Client.SetAsync($"{Root}/failed/0/{name}", batch, Revision.Missing)));
        var before = await hosted.Client.RevisionAsync();
        var page = await user.OpenAsync("/streams");
        await page.GetByTestId("provider").Filter(new() { HasText = "bulk" }).ExactButton("Retry all failed").ClickAsync();

        var click = page.GetByTestId("agree").ClickAsync();
        try
        {
            await hosted.Client.WaitAsync($"{Root}/0/*", before).WaitAsync(TestTimes.Hang);
            await disturb(user);
        }
        finally
        {
            await Store.HealAsync();
        }

        await click;
        var result = await CompleteAsync(page);

        Assert.Equal(Batches, Regex.Matches(result, @"\d+").Sum(number => int.Parse(number.Value, provider: null)));
        var files = await hosted.Client.WalkAsync($"{Root}/**").Select(file => file.Path).ToListAsync();
        await Task.WhenAll(files.Select(path => hosted.Client.DeleteAsync(path, Revision.Clobber)));
        Assert.Equal(names.Select(name => $"{Root}/0/{name}"), files);
        Assert.Empty(user.Faults);
    }

    /// <summary>Returns the result. If the fault has outlasted the node's timeout, the user repeats the command.</summary>
    private static async Task<string> CompleteAsync(IPage page)
    {
        var result = page.GetByTestId("repair-result").Locator(".notice");
        await result.Or(page.Locator("dialog .command .warning")).WaitForAsync();
        if (await result.CountAsync() == 0)
        {
            await page.GetByTestId("agree").ClickAsync();
        }

        return await result.InnerTextAsync();
    }
}
