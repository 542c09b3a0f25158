using System.Text.RegularExpressions;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>A page whose node is partitioned or dead presents nothing as current.</summary>
[Collection(OneBrowser.Name)]
public sealed class OutageTests(Browser browser, HostedCluster hosted)
{
    private const string Unknown = "The current state is unknown";

    [SkippableFact]
    public async Task Pages_NodeIsPartitioned_MarkTheirDataAsOldUntilItHeals()
    {
        await using var user = await hosted.VisitAsync(browser);
        await hosted.Client.SetAsync("/outage/db", "host=old", Revision.Clobber);
        var page = await user.OpenAsync("/");
        await user.Expect("first-changes").ToContainTextAsync("/outage/db");

        await hosted.Cluster.DefaultStore.PartitionNodeAsync(0);
        try
        {
            await hosted.Client.SetAsync("/outage/db", "host=new", Revision.Clobber);
            await user.Expect("first-waiting").ToContainTextAsync(Unknown);
            await user.Expect("first-soon").ToContainTextAsync("jobs and streams is unknown");
            await user.Expect("first-changes").ToContainTextAsync("Later changes may be missing");
            await page.SaveScreenshotAsync("partitioned-overview");
            (string View, string Verdict)[] views =
            [
                ("Locks", "locks-summary"), ("Jobs", "jobs-summary"), ("Services", "summary"), ("Space", "summary"),
                ("Streams", "streams-summary"),
                ("Tokens", "summary"), ("Events", "events-note"), ("Charts", "charts-summary"), ("Paxos", "paxos-summary"),
            ];
            foreach (var (view, verdict) in views)
            {
                await user.SwitchToAsync(view);
                await Assertions.Expect(page).ToHaveTitleAsync(new Regex(view, RegexOptions.IgnoreCase));
                await user.Expect(verdict).ToContainTextAsync(Unknown);
            }

            await Assertions.Expect(page.Locator(".ring-node")).ToHaveCountAsync(3);
            await Assertions.Expect(page.Locator(".ring-node[data-role=leader]")).ToHaveCountAsync(0);
            await page.SaveScreenshotAsync("partitioned-paxos");
            await user.OpenAsync("/tree/outage/db");
            await user.Expect("value").ToContainTextAsync("host=old");
            await user.Expect("standing").ToContainTextAsync("may be out of date");
            await page.SaveScreenshotAsync("partitioned-tree");
        }
        finally
        {
            await hosted.Cluster.DefaultStore.HealAsync();
        }

        await user.Expect("value").ToContainTextAsync("host=new");
        await user.Expect("standing").Not.ToContainTextAsync("may be out of date");
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Paxos_NodeRecovers_IsShownAsResponding()
    {
        await using var user = await hosted.VisitAsync(browser);
        var nodes = (await user.OpenAsync("/paxos")).Locator(".ring-node");
        var silent = Assertions.Expect(nodes.Filter(new() { HasText = "not responding" }));
        await Assertions.Expect(nodes).ToHaveCountAsync(3);

        await WhilePartitionedAsync(() => silent.ToHaveCountAsync(2));

        await silent.ToHaveCountAsync(0);
        await Assertions.Expect(nodes).ToHaveCountAsync(3);
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task JobCommand_FailedDuringAnOutage_IsClearedAfterTheRecovery()
    {
        await using var user = await hosted.VisitAsync(browser);
        await hosted.Client.SetAsync("/job/outage/state", """{"plan":{"cron":"0 2 * * *","zone":"UTC"}}""", Revision.Clobber);
        var page = await user.OpenAsync("/jobs");
        var job = page.GetByTestId("job").Filter(new() { HasText = "outage" });
        await job.WaitForAsync();

        // The node itself would report the failure only after its timeout.
        await page.RouteAsync("**/api/job?*", route => route.AbortAsync());
        await WhilePartitionedAsync(async () =>
        {
            await user.Expect("jobs-summary").ToContainTextAsync(Unknown);
            await job.GetByRole(AriaRole.Button, new() { Name = "Pause" }).ClickAsync();
            await Assertions.Expect(job).ToContainTextAsync("The job was not paused");
        });

        await Assertions.Expect(job.GetByTestId("command")).ToBeEmptyAsync();
        await hosted.Client.DeleteAsync("/job/outage/state", Revision.Clobber);
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Read_IsRefusedForLackOfAQuorum_IsRepeatedLocally()
    {
        await using var user = await hosted.VisitAsync(browser);
        await user.Page.RouteAsync(
            url => url.Contains("/api/", StringComparison.Ordinal) && url.EndsWith("path=%2Fctl", StringComparison.Ordinal),
            route => route.FulfillAsync(new() { Status = 503 }));

        var read = await user.Page.EvaluateAsync<bool[]>("""
            async () => {
                const http = new (await import('/js/api/http.js')).Http();
                const refused = await http.get('/api/tree', { fresh: 'true', path: '/ctl' }).then(() => false, () => true);
                const { count } = await http.get('/api/tree', { path: '/ctl' });
                return [refused, count > 0, http.stale.value];
            }
            """);

        Assert.Equal([true, true, true], read);
    }

    [SkippableFact]
    public async Task OverviewAndCluster_TheirNodeHangsOrDies_ShowNoVerdictButLinkToAnotherNode()
    {
        Browser.Require();
        var plan = ClusterPlan.OnLoopback(2);
        var webs = plan.Addresses.ToDictionary(address => address, _ => $"127.0.0.1:{TestPorts.Take()}");
        string[] attach = [.. plan.Addresses.SelectMany(address => new[] { "-a", $"{address}" })];
        await using var cluster = new DoozerdCluster(
            plan with { Arguments = (address, data) => ["-l", $"{address}", "-w", webs[address], "-d", data, .. attach] });
        await Task.WhenAll(cluster.Nodes.Select(node => node.StartAsync()));
        var other = $"http://{webs[plan.Addresses[1]]}";
        await using var user = await Visitor.CreateAsync(browser, new($"http://{webs[plan.Addresses[0]]}"));
        var page = await user.OpenAsync("/cluster");
        await user.Expect("node-link").ToHaveAttributeAsync("href", $"{other}/cluster");

        cluster.Nodes[0].Signal("STOP");
        await user.Expect("cluster-summary").ToContainTextAsync(Unknown);
        await Assertions.Expect(page.Locator("main")).Not.ToContainTextAsync("reachable");
        await page.SaveScreenshotAsync("silent-cluster");
        cluster.Nodes[0].Signal("CONT");
        await user.Expect("node").ToHaveCountAsync(2);
        await user.SwitchToAsync("Overview");
        await user.Expect("first-look").ToContainTextAsync("doozer status");
        await cluster.Nodes[0].KillAsync();

        await user.Expect("first-look").ToHaveTextAsync($"{Unknown}, because this node is not responding.");
        await user.Expect("first-nodes").ToHaveTextAsync("Unknown.");
        await user.Expect("first-soon").ToHaveTextAsync("Unknown.");
        await page.SaveScreenshotAsync("silent-overview");
        await page.GetByTestId("standing").GetByTestId("node-link").ClickAsync();
        await Assertions.Expect(page).ToHaveURLAsync($"{other}/");
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Paxos_LeaderHasLostItsVotersAndRepeatsPreVotes_NamesNoLeaderAndKeepsUp()
    {
        await using var user = await hosted.VisitAsync(browser);

        var seen = await user.Page.EvaluateAsync<string[]>("""
            async () => {
                const { Recording } = await import('/js/model/paxos/recording.js');
                const { Playback } = await import('/js/model/paxos/playback.js');
                const recording = new Recording();
                const playback = new Playback(recording);
                const frame = (isAlone, events = []) => ({ nodes: ['A', 'B', 'C'].map((node) => (node === 'A' || !isAlone
                    ? { node, reachable: true, voter: true, leader: 'A', ballot: '1.A', events: node === 'A' ? events : [] }
                    : { node, reachable: false })) });
                const leader = () => recording.stateAt(recording.end).leader ?? 'none';
                recording.take(frame(false), 0);
                const before = leader();
                for (let n = 0; n < 100; n++) {
                    recording.take(frame(true, [{ n, at: n, kind: 'preVote', way: 'out', peer: 'B', slot: n }]), 0);
                }
                return [before, leader(), playback.nextSlow()?.events[0].kind ?? 'present'];
            }
            """);

        Assert.Equal(["A", "none", "present"], seen);
    }

    private async Task WhilePartitionedAsync(Func<Task> action)
    {
        await hosted.Cluster.DefaultStore.PartitionNodeAsync(0);
        try
        {
            await action();
        }
        finally
        {
            await hosted.Cluster.DefaultStore.HealAsync();
        }
    }
}
