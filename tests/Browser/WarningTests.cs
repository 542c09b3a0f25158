using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using System.Text.RegularExpressions;
using CsCheck;
using Doozer.Cli;
using Microsoft.Playwright;
using Orleans.Doozer.Security;
using Orleans.Doozer.TestingHost;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>Compares the overview's warnings with those of <c>doozer status</c>, on a silo with two stores.</summary>
[Collection(OneBrowser.Name)]
public sealed class WarningTests(Browser browser, WarningTests.TwoStores silo) : IClassFixture<WarningTests.TwoStores>
{
    private const string Batch = "batch/1 orders 1 0\nevents";
    private const string Record = """{"failures":[{"cause":"Error","reason":"no paper"}]}""";
    private const string Secret = "doozer:jwe:ciphertext";
    private const string Plan = """ "plan":{"cron":"0 2 * * *","zone":"UTC"} """;
    private const string Turn = """{"first":"2020-01-01T02:00:00Z","due":"2020-01-01T02:00:00Z","count":1,"attempt":1}""";
    private const string Times = """ "began":"2020-01-01T02:00:00Z","ended":"2020-01-01T02:00:00Z" """;

    private static readonly Case[] Providers =
    [
        new(Warns: false),
        new(Warns: false, ("0/1", Batch)),
        new(Warns: false, ("0/1", Secret)),
        new(Warns: false, ("0/2", Batch), ("blocked/0/1/1", Record)),
        new(Warns: false, ("delayed/0032000000000000-0/1", Batch)),
        new(Warns: true, ("delayed/0001000000000000-0/1", Secret)),
        new(Warns: true, ("failed/3/1", Batch)),
        new(Warns: true, ("failed/3/1", Secret), ("failed/reasons/3/1/1", Secret)),
        new(Warns: true, ("5/2", Batch), ("blocked/0/1/1", Record), ("blocked/5/2/1", Record)),
        new(Warns: true, ("0/1", Secret), ("blocked/0/1/1", Secret)),
    ];

    private static readonly Case[] Jobs =
    [
        new(Warns: false),
        new(Warns: false, ("state", $$"""{ {{Plan}}, "next":"2126-01-01T02:00:00Z" }""")),
        new(Warns: false, ("state", $$"""{ {{Plan}}, "next":"2020-01-01T02:00:00Z", "isPaused":true }""")),
        new(Warns: false, ("state", $$"""{ {{Plan}}, "turn":{{Turn}} }"""), ("claim", "2020-01-01T02:00:00Z db1")),
        new(Warns: true, ("state", $$"""{ {{Plan}}, "turn":{{Turn}} }""")),
        new(Warns: true, ("state", $$"""{ {{Plan}}, "last":{ "turn":{{Turn}}, {{Times}}, "owner":"db1", "error":"no ink" } }""")),
        new(Warns: true, ("state", Secret)),
    ];

    // The token "shop" uses 8,000 bytes. "relay" uses 1,000 for a delayed batch, which counts eight times.
    private static readonly Case[] Quotas =
    [
        new(Warns: false),
        new(Warns: false, ("", "rate=10")),
        new(Warns: false, ("", "quota=10001")),
        new(Warns: true, ("", "quota=10000")),
        new(Warns: true, ("", "quota=0")),
    ];

    private static readonly Subject[] Subjects =
    [
        .. from store in TwoStores.Names
           from name in (string[])["shop/events", "shop/mail"]
           select new Subject(store, "provider", name, $"/orleans-stream/{name}/", Providers),
        .. from store in TwoStores.Names
           from name in (string[])["a", "b c"]
           select new Subject(store, "job", name, $"/job/{DoozerPath.Escape(name)}/", Jobs),
        new("default", "token", "shop", "/ctl/quota/shop", Quotas),
        new("default", "token", "relay", "/ctl/quota/relay", Quotas),
    ];

    [SkippableFact]
    public async Task Overview_GeneratedStreamsJobsAndTokens_WarnsExactlyWhenTheCliDoes()
    {
        await using var user = await silo.VisitAsync(browser);
        var states = Gen.Int[0, 69].Array[Subjects.Length].Seeded();
        for (var round = 0; round < 12; round++)
        {
            var choices = states.Single();
            var cases = Subjects.Zip(choices, (subject, choice) => (subject, subject.Cases[choice % subject.Cases.Length]));
            var expected = await WriteAsync([.. cases]);

            var (warnings, text) = await RunStatusAsync();
            var lines = await ReadOverviewAsync(user);

            Assert.Equal(expected.Order(), warnings.Select(Identify).Order());
            Assert.Equal(warnings.Count, lines.Count);
            foreach (var warning in warnings)
            {
                var (name, problem) = (warning.GetProperty("name").GetString(), warning.GetProperty("problem").GetString()!);

                // The two were asked at different times, and suggested commands repeat the CLI's options.
                var start = problem.Split([" by ", "'"], StringSplitOptions.None)[0];
                var store = $"Store {warning.GetProperty("store")}:";
                Assert.Contains(lines, line => line.StartsWith(store, StringComparison.Ordinal) && Has(line, name, start));
                Assert.Contains(text.Split('\n'), line => Has(line, name, start));
            }
        }

        Assert.Empty(user.Faults);

        static bool Has(string line, string? name, string start) =>
            line.Contains($"{name} {start}", StringComparison.Ordinal)
            || line.Contains($"{name}: {start}", StringComparison.Ordinal);
    }

    [SkippableFact]
    public async Task Overview_AWarningOfAnotherStoreChanges_KeepsTheFocusOnItsLinkToThatStore()
    {
        await using var user = await silo.VisitAsync(browser);
        var provider = Array.Find(Subjects, subject => subject.Store == "events")!;
        await WriteAsync([]);
        var page = await user.OpenAsync("/");
        await user.Expect("first-soon").ToContainTextAsync("of the stores default, events.");
        await WriteAsync([(provider, new(Warns: true, ("failed/0/1", Batch)))]);
        var link = page.GetByTestId("first-soon").GetByRole(AriaRole.Link);
        await link.FocusAsync();

        await WriteAsync([(provider, new(Warns: true, ("failed/0/1", Batch), ("failed/0/2", Batch)))]);

        await user.Expect("first-soon").ToContainTextAsync("2 batches");
        await Assertions.Expect(link).ToBeFocusedAsync();
        await page.SaveScreenshotAsync("overview-stores");
        await page.Keyboard.PressAsync("Enter");
        await user.Expect("provider").ToContainTextAsync("2 failed");
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task OverviewAndTokens_AnotherStoreHasANoticeOrFailsAndAQuotaIsNearlyUsed_ShowEach()
    {
        await using var user = await silo.VisitAsync(browser);
        await WriteAsync([(Subjects[^1], new(Warns: true, ("", "quota=10000")))]);
        await user.Page.RouteAsync("**/stores/events/api/warnings?*", route => route.AbortAsync());
        await user.Page.RouteAsync(
            "**/stores/events/api/cluster?*",
            route => route.FulfillAsync(new() { Json = new { standing = "good", notices = (string[])["nearly full"] } }));

        var page = await user.OpenAsync("/");

        await user.Expect("first-soon").ToContainTextAsync("Store events: nearly full");
        await user.Expect("first-soon").ToContainTextAsync("Store events: The state of the access tokens, jobs and streams is");
        await page.GetByTestId("first-soon").GetByRole(AriaRole.Link, new() { Name = "relay" }).ClickAsync();
        await Assertions.Expect(page.GetByTestId("token-problem").Filter(new() { Visible = true })).ToContainTextAsync("reserve");
        await page.SaveScreenshotAsync("tokens-warning");
    }

    [SkippableFact]
    public async Task Warning_OneOverdueEventAmong300FailedStreams_LeadsToItInOneClick()
    {
        await using var user = await silo.VisitAsync(browser);
        await WriteAsync([]);
        var client = silo.ClientOf("default");
        string[] failed = [.. Enumerable.Range(1, 300).Select(number => $"/orleans-stream/crowd/events/failed/0/{number}")];
        await Task.WhenAll(failed.Select((path, key) => client.CreateAsync(path, $"batch/1 orders {key} 0\nevents")));
        const string Overdue = "/orleans-stream/crowd/events/delayed/0001000000000000-0/1";
        await client.CreateAsync(Overdue, "batch/1 orders 299 0\nevents");
        try
        {
            var page = await user.OpenAsync("/");

            await page.GetByTestId("first-soon").GetByRole(AriaRole.Link, new() { Name = "crowd/events" }).ClickAsync();

            await user.Expect("stream").ToHaveCountAsync(1);
            await user.Expect("stream").ToContainTextAsync(new Regex("orders/299.*Failed.*Overdue.*due .*2001"));
            await Assertions.Expect(page.GetByTestId("provider").First).ToContainTextAsync("overdue");
            await page.SaveScreenshotAsync("streams-overdue");
        }
        finally
        {
            await Task.WhenAll(failed.Append(Overdue).Select(path => client.DeleteAsync(path, Revision.Clobber)));
        }
    }

    [SkippableFact]
    public async Task Retry_InTheWebUiOfAnEmbeddedSilo_QueuesTheBatch()
    {
        await using var user = await silo.VisitAsync(browser);
        await WriteAsync([(Subjects[0], new(Warns: true, ("failed/0/0000000000000001", Batch)))]);
        var page = await user.OpenAsync("/streams?service=shop&provider=events&stream=orders/1");

        await page.Batch("Failed").ExactButton("Retry").ClickAsync();
        await page.GetByTestId("agree").ClickAsync();

        await Assertions.Expect(page.Batch("Queued")).ToContainTextAsync("queued ");
        Assert.NotNull(await silo.ClientOf("default").GetAsync("/orleans-stream/shop/events/0/0000000000000001"));
    }

    private static string Identify(JsonElement warning) =>
        $"{warning.GetProperty("store")} {warning.GetProperty("kind")} {warning.GetProperty("name")}";

    /// <summary>Opens the overview again, and returns its warnings once it has heard from every store.</summary>
    private static async Task<IReadOnlyList<string>> ReadOverviewAsync(Visitor user)
    {
        await user.SwitchToAsync("Tokens");
        await user.Expect("first-soon").ToHaveCountAsync(0);
        await user.Page.NavigateAsync("/");

        // On a busy machine, the page can miss its heartbeats for a while, and then lists no warnings.
        await user.Page.UntilAsync(
            "() => document.querySelector('[data-testid=first-soon]')?.textContent.match(/^(?!.*(Loading|[Uu]nknown))./)");
        return await user.Page.GetByTestId("first-soon").Locator("li:has(a[href])").AllTextContentsAsync();
    }

    /// <summary>Replaces the files of all subjects, and returns the subjects that must have a warning.</summary>
    private async Task<IEnumerable<string>> WriteAsync((Subject Subject, Case Case)[] state)
    {
        foreach (var store in TwoStores.Names)
        {
            var client = silo.ClientOf(store);
            var files = state.Where(each => each.Subject.Store == store)
                .SelectMany(each => each.Case.Files, (each, file) => (Path: each.Subject.Prefix + file.Path, file.Value))
                .ToDictionary();
            var transaction = client.Transaction().Set("/round", "");
            await foreach (var old in client.WalkAsync("/**"))
            {
                if (!files.ContainsKey(old.Path)
                    && Array.Exists(Subjects, subject => old.Path.StartsWith(subject.Prefix, StringComparison.Ordinal)))
                {
                    transaction = transaction.Delete(old.Path);
                }
            }

            await files.Aggregate(transaction, (built, file) => built.Set(file.Key, file.Value)).CommitAsync();
        }

        return state.Where(each => each.Case.Warns).Select(each => each.Subject).Select(it => $"{it.Store} {it.Kind} {it.Name}");
    }

    private async Task<(List<JsonElement> Warnings, string Text)> RunStatusAsync()
    {
        var json = JsonElement.Parse(await RunAsync("--json"));
        Assert.Empty(json.GetProperty("unexamined").EnumerateArray());
        return ([.. json.GetProperty("warnings").EnumerateArray()], await RunAsync());

        async Task<string> RunAsync(params string[] options)
        {
            using var output = new MemoryStream();
            var console = new CliConsole(Stream.Null, output, output) { Variable = _ => null };
            string[] arguments = ["-a", silo.Uri, "status", "--timeout", $"{TestTimes.Hang.TotalSeconds}s", .. options];
            var exitCode = await global::Doozer.Cli.Program.RunAsync(arguments, console, CancellationToken.None);
            var text = Encoding.UTF8.GetString(output.ToArray());
            Assert.True(exitCode == 0, text);
            return text;
        }
    }

    /// <summary>A state of a subject, and whether the manual promises a warning for it.</summary>
    private sealed record Case(bool Warns, params (string Path, string Value)[] Files);

    private sealed record Subject(string Store, string Kind, string Name, string Prefix, Case[] Cases);

    /// <summary>A silo with two stores, a client port and a web UI, and two access tokens that have files.</summary>
    public sealed class TwoStores : IAsyncLifetime
    {
        private readonly string _listen = $"127.0.0.1:{TestPorts.Take()}";
        private readonly string _web = $"127.0.0.1:{TestPorts.Take()}";
        private DoozerTestCluster? _cluster;

        internal static string[] Names { get; } = ["default", "events"];

        internal string Uri => $"doozer:?ca={_listen}&sk={Site.ReadWrite}";

        public Task InitializeAsync() => Task.CompletedTask;

        public async Task DisposeAsync() => await (_cluster?.DisposeAsync() ?? ValueTask.CompletedTask);

        internal IDoozer ClientOf(string store) => _cluster!.ClusterClient.GetDoozer(store);

        internal async Task<Visitor> VisitAsync(Browser browser)
        {
            Browser.Require();
            if (_cluster is null)
            {
                _cluster = await DoozerTestCluster.StartAsync(1, Configure);
                await AddTokenAsync("shop", "/shop/a", 8000);
                await AddTokenAsync("relay", "/orleans-stream/relay/events/delayed/0032000000000000-0/1", 1000);
            }

            var visitor = await Visitor.CreateAsync(browser, new($"http://{_web}"));
            await visitor.SignInAsync(Site.ReadWrite);
            return visitor;
        }

        private void Configure(DoozerTestClusterOptions options)
        {
            options.StartTimeout = TestTimes.Hang;
            options.ConfigureNode = (_, node) => node.Stores.Add("events");
            options.ConfigureSilo = builder => builder.AddDoozerEndpoints(endpoints =>
            {
                endpoints.Listen = _listen;
                endpoints.Web = _web;
                endpoints.ReadWriteSecret = Site.ReadWrite;
                endpoints.Insecure = true;
            });
        }

        /// <summary>Creates a token with one file, which counts as its path, its value and 100 bytes.</summary>
        private async Task AddTokenAsync(string name, string path, int bytes)
        {
            var token = AccessToken.Create(name, ClusterIdentity.FromSecret(ClusterSecret.Create()));
            var entry = new AccessEntry(token.Key, [], [path], Operates: false);
            await ClientOf("default").SetAsync(AccessEntry.PathOf(name), entry.ToString(), Revision.Missing);
            using var client = new HttpClient();
            client.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", token.ToString());
            using var value = new StringContent(new string('x', bytes - path.Length - 100));
            using var response = await client.PutAsync(new Uri($"http://{_web}/api/raw?path={path}&revision=0"), value);
            response.EnsureSuccessStatusCode();
        }
    }
}
