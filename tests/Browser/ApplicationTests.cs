using System.Text.Json.Nodes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Playwright;

namespace Orleans.Doozer.Viewer.BrowserTests;

/// <summary>The jobs and services of a .NET application, and the commands for jobs.</summary>
[Collection(OneBrowser.Name)]
public sealed class ApplicationTests(Browser browser, HostedCluster hosted)
{
    private const string Yearly = "0 0 1 1 *";

    [SkippableFact]
    public async Task Job_RunFromThePageFails_HasTheProblemOfTheHealthCheck()
    {
        await using var user = await hosted.VisitAsync(browser);
        using var application = await StartAsync(services => services
            .AddScheduledJob("invoices", Yearly, (_, _) => throw new InvalidOperationException("no paper"))
            .AddHealthChecks().AddDoozerJobs());
        var job = await OpenJobAsync(user, "invoices");

        await Button(job, "Run now").ClickAsync();

        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Failed");
        var expected = $"invoices {await job.Locator(".job-note").TextContentAsync()}";
        var health = application.Services.GetRequiredService<HealthCheckService>();
        await Wait.UntilAsync(
            async () => (await health.CheckHealthAsync()).Entries["doozer-jobs"].Description == expected, expected);
        await application.StopAsync();
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task Job_ItsOnlyProcessHasStopped_StaysLateThroughAPauseUntilOneStarts()
    {
        static void AddJob(IServiceCollection services) =>
            services.AddScheduledJob("orphan", Yearly, (_, _) => Task.CompletedTask);
        await using var user = await hosted.VisitAsync(browser);
        using (var first = await StartAsync(AddJob))
        {
            await hosted.Cluster.DefaultStore.WaitForJobAsync("orphan");
            await first.StopAsync();
        }

        var state = JsonNode.Parse((await hosted.Client.GetAsync("/job/orphan/state"))!.Text)!;
        state["next"] = "2020-01-01T00:00:00Z";
        await hosted.Client.SetAsync("/job/orphan/state", state.ToJsonString(), Revision.Clobber);
        var job = await OpenJobAsync(user, "orphan");
        var badge = Assertions.Expect(job.GetByTestId("job-state"));
        await badge.ToHaveTextAsync("Late");
        Assert.True(await job.Locator(".job-note").EvaluateAsync<bool>("note => note.scrollWidth <= note.clientWidth"));

        await Button(job, "Pause").ClickAsync();
        await badge.ToHaveTextAsync("Paused");
        await Button(job, "Resume").ClickAsync();
        await badge.ToHaveTextAsync("Late");

        using var second = await StartAsync(AddJob);
        await badge.ToHaveTextAsync("Idle");
        await second.StopAsync();
        Assert.Empty(user.Faults);
    }

    [SkippableFact]
    public async Task RunNow_WithoutAProcess_WarnsAndADoubleClickSendsOneCommand()
    {
        await using var user = await hosted.VisitAsync(browser);
        await CreateJobAsync("clicked");
        var job = await OpenJobAsync(user, "clicked");
        var badge = Assertions.Expect(job.GetByTestId("job-state"));
        List<string> commands = [];
        await user.Page.RouteAsync("**/api/job?*", route =>
        {
            commands.Add(route.Request.Url.Split("command=")[1].Split('&')[0]);
            return route.ContinueAsync();
        });
        await Button(job, "Run now").ClickAsync();
        await Assertions.Expect(job).ToContainTextAsync("No process has started the run yet");

        // The second click of each pair lands on the button that has replaced the first.
        await Button(job, "Cancel").ClickAsync();
        await Button(job, "Run now").DispatchEventAsync("click", new { detail = 2 });
        await Button(job, "Pause").ClickAsync();
        await Button(job, "Resume").DispatchEventAsync("click", new { detail = 2 });
        await badge.ToHaveTextAsync("Paused");
        await Button(job, "Resume").DblClickAsync();

        await badge.ToHaveTextAsync("Canceled");
        Assert.Equal(["run", "cancel", "pause", "resume"], commands);
    }

    [SkippableFact]
    public async Task Command_IsSlowAndFails_ReportsBothInItsRowUntilItSucceeds()
    {
        await using var user = await hosted.VisitAsync(browser);
        await CreateJobAsync("refused");
        var job = await OpenJobAsync(user, "refused");
        var report = Assertions.Expect(job.GetByTestId("command"));
        var failure = new TaskCompletionSource();
        await user.Page.RouteAsync(
            "**/api/job?*",
            async route =>
            {
                await failure.Task;
                await route.FulfillAsync(new() { Status = 503, Json = new { error = new { message = "no quorum" } } });
            },
            new() { Times = 1 });

        await Button(job, "Pause").ClickAsync();
        await report.ToHaveTextAsync("Pausing...");
        await Button(job, "Run now").ClickAsync();
        failure.SetResult();
        await report.ToHaveTextAsync("The job was not paused: no quorum");
        await user.Page.SaveScreenshotAsync("jobs-command-failed");
        await Button(job, "Pause").ClickAsync();

        await Assertions.Expect(job.GetByTestId("job-state")).ToHaveTextAsync("Paused");
        await report.ToBeEmptyAsync();
    }

    [SkippableFact]
    public async Task Services_NamesDifferInCase_AreOneServiceUntilTheApplicationStops()
    {
        await using var user = await hosted.VisitAsync(browser);
        using var one = await StartAsync(services => services.AnnounceDoozerEndpoint("Shop", new Uri("http://10.0.0.1:8080")));
        using var two = await StartAsync(services => services.AnnounceDoozerEndpoint("shop", new Uri("http://10.0.0.2:8080")));
        var page = await user.OpenAsync("/services");
        var service = Assertions.Expect(page.GetByTestId("service").Filter(new() { HasText = "shop" }));

        await service.ToContainTextAsync("2 instances");
        await one.StopAsync();
        await two.StopAsync();
        await service.ToHaveCountAsync(0);
    }

    private static ILocator Button(ILocator job, string name) =>
        job.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });

    private static async Task<ILocator> OpenJobAsync(Visitor user, string name)
    {
        var page = await user.OpenAsync("/jobs");
        var toggle = page.GetByRole(AriaRole.Button, new() { Name = name, Exact = true });
        return page.GetByTestId("job").Filter(new() { Has = toggle });
    }

    private Task<Revision> CreateJobAsync(string name) => hosted.Client.SetAsync(
        $"/job/{name}/state", """{"plan":{"cron":"0 2 * * *","zone":"UTC"},"next":"2126-01-01T02:00:00Z"}""", Revision.Missing);

    private async Task<IHost> StartAsync(Action<IServiceCollection> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        configure(builder.Services.AddDoozerClient(hosted.Cluster.ConnectionString));
        var application = builder.Build();
        await application.StartAsync();
        return application;
    }
}
