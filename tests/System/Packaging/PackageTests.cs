namespace Orleans.Doozer.SystemTests;

/// <summary>Tests the packages as a user without a copy of this repository consumes them.</summary>
/// <remarks>Each test builds a whole application. <see cref="PackageVersionTests"/> is the quick check of the packages.</remarks>
[Collection(NodeTests.Name)]
[Trait(Tier.Name, Tier.Scheduled)]
public sealed class PackageTests(SharedNode shared, PackageFolder folder) : IClassFixture<PackageFolder>
{
    // This application is a silo of its own Orleans cluster, so its services must not contain a second Orleans client.
    private const string Silo = """
        using Orleans.Doozer;

        var builder = Host.CreateApplicationBuilder(args);
        builder.UseOrleans(silo => silo.UseLocalhostClustering(SILO, GATEWAY));
        builder.Services.AddDoozerClient("URI");
        builder.Services.AddHostedService<Caller>();
        await builder.Build().RunAsync();

        public interface IColours : IGrainWithStringKey
        {
            Task<string> Paint();
        }

        public sealed class Colours(IDoozer doozer) : Grain, IColours
        {
            public async Task<string> Paint()
            {
                await using var held = await doozer.AcquireLockAsync("colours");
                await doozer.SetAsync("/colour", this.GetPrimaryKeyString(), Revision.Clobber);
                return (await doozer.GetAsync("/colour"))!.Text;
            }
        }

        public sealed class Caller(IGrainFactory grains, IHostApplicationLifetime host) : BackgroundService
        {
            protected override async Task ExecuteAsync(CancellationToken stopping)
            {
                Console.WriteLine("painted " + await grains.GetGrain<IColours>("blue").Paint());
                host.StopApplication();
            }
        }
        """;

    private static readonly TimeSpan MaxWait = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Packages_InANewWebApplicationWithTheSamplesCode_RunIt()
    {
        var cluster = await shared.StartAsync();
        var sources = Directory.GetFiles(Path.Combine(Programs.Root, "client/Samples/Shop"), "*.cs");
        var program = await folder.BuildAsync(
            "web", "shop", sources.ToDictionary(file => Path.GetFileName(file)!, File.ReadAllText), ["Microsoft.Extensions.ServiceDiscovery"]);
        using var shop = new ShopProcess(cluster.Uri, program);

        await shop.WaitAsync(default);

        Assert.Equal("imported", await shop.PostAsync("import", default));
        Assert.Equal("not set", await shop.GetAsync("price/elsewhere", default));
        Assert.Equal(0, (await Programs.RunAsync(Programs.Doozer, ["jobs", "run", "shop/report"], uri: cluster.Uri)).ExitCode);
        await Wait.UntilAsync(() => Task.FromResult(shop.Writes), "the shop writes its report");
    }

    /// <summary>The application adds only two lines to the template.</summary>
    [Fact]
    public async Task Package_InANewWebApplicationWithAJob_RunsItOnceInTwoProcesses()
    {
        var cluster = await shared.StartAsync();
        var code = $$"""
            var builder = WebApplication.CreateBuilder(args);
            builder.Services.AddDoozerClient("{{cluster.Uri}}");
            builder.Services.AddScheduledJob("hello", "* * * * * *", (run, stopping) => Console.Out.WriteLineAsync($"ran {run.Due:O} {run.Count}"));
            var app = builder.Build();
            app.MapGet("/", () => "Hello World!");
            app.Run();
            """;
        var program = await folder.BuildAsync("web", "hello", new() { ["Program.cs"] = code }, []);
        using var stop = new CancellationTokenSource();
        var ran = new System.Collections.Concurrent.ConcurrentQueue<string>();
        var processes = TestPorts.Take(2).Select(port => RunAsync(port)).ToList();

        await Wait.UntilAsync(() => Task.FromResult(ran.Count >= 5), "the job ran five times");

        await stop.CancelAsync();
        await Task.WhenAll(processes);
        Assert.Equal(ran.Distinct().Count(), ran.Count);

        async Task RunAsync(int port)
        {
            using var process = Programs.Start(program, [$"--urls=http://127.0.0.1:{port}"], Path.GetTempPath());
            await using var killing = stop.Token.Register(process.Kill);
            while (await process.StandardOutput.ReadLineAsync() is { } line)
            {
                if (line.StartsWith("ran ", StringComparison.Ordinal))
                {
                    ran.Enqueue(line);
                }
            }
        }
    }

    [SkippableFact]
    public async Task Package_InASingleFile_RunsAsItIsAndCompiledNatively()
    {
        const string Code = """
            using Orleans.Doozer;

            await using var doozer = DoozerClient.Connect("URI");
            await using var held = await doozer.AcquireLockAsync("report");
            await doozer.SetAsync("/app/greeting", "hello", Revision.Clobber);
            Console.WriteLine((await doozer.GetAsync("/app/greeting"))?.Text);
            """;
        var cluster = await shared.StartAsync();
        Assert.Equal("hello", (await folder.RunAsync("try.cs", Code.Replace("URI", cluster.Uri, StringComparison.Ordinal))).Trim());

        var path = (Environment.GetEnvironmentVariable("PATH") ?? "").Split(Path.PathSeparator);
        var hasCompiler = path.Any(directory => File.Exists($"{directory}/clang") || File.Exists($"{directory}/gcc"));
        Skip.IfNot(hasCompiler, "neither clang nor gcc is installed");
        var (program, warnings) = await folder.CompileAsync("try.cs");
        using var native = Programs.Start(program, [], Path.GetTempPath());
        Assert.Equal("hello", (await native.StandardOutput.ReadToEndAsync().WaitAsync(MaxWait)).Trim());
        Assert.Empty(warnings);
    }

    [Fact]
    public async Task Packages_InANewOrleansApplicationThatIsRestarted_KeepItsReminderItsReaderAndItsCount()
    {
        var cluster = await shared.StartAsync();
        var sources = Directory.GetFiles(Path.Combine(Programs.Root, "client/Samples/OrleansProviders"), "*.cs");
        var program = await folder.BuildAsync(
            "console", "newspaper", sources.ToDictionary(file => Path.GetFileName(file)!, File.ReadAllText), ["Orleans.Doozer.Providers", "Microsoft.Orleans.Streaming"]);

        await ReadAsync("ann has read 1 issues", "ann");
        await ReadAsync("ann has read 3 issues");

        async Task ReadAsync(string expected, params string[] arguments)
        {
            using var silos = Programs.Start(
                program, arguments, Path.GetTempPath(), environment: new Dictionary<string, string> { ["ConnectionStrings__coordination"] = cluster.Uri });
            try
            {
                var output = "";
                while (!output.Contains(expected, StringComparison.Ordinal))
                {
                    output += await silos.StandardOutput.ReadLineAsync().WaitAsync(2 * MaxWait)
                        ?? throw new InvalidOperationException($"the silos exited: {output}");
                }
            }
            finally
            {
                // The stop is graceful, because Orleans takes 30 s to detect killed silos.
                silos.Signal("TERM");
                await silos.WaitForExitAsync().WaitAsync(2 * MaxWait);
            }
        }
    }

    [Fact]
    public async Task Package_InANewWorkerThatIsASiloOfAnotherClusterAndStartsFirst_WaitsForTheStore()
    {
        var cluster = await shared.StartAsync();
        await cluster.Nodes[0].KillAsync();
        var ports = TestPorts.Take(2);
        var code = Silo.Replace("SILO", $"{ports[0]}", StringComparison.Ordinal).Replace("GATEWAY", $"{ports[1]}", StringComparison.Ordinal)
            .Replace("URI", cluster.Uri, StringComparison.Ordinal);
        var program = await folder.BuildAsync("worker", "colours", new() { ["Program.cs"] = code }, ["Microsoft.Orleans.Server"]);
        using var worker = new ChildProcess(Programs.StartInfo(program, [], Path.GetTempPath()));
        var output = "";
        while (!output.Contains("Waiting for the cluster at", StringComparison.Ordinal))
        {
            output += await worker.Process.StandardOutput.ReadLineAsync().WaitAsync(MaxWait)
                ?? throw new InvalidOperationException($"the worker exited: {output}");
        }

        await cluster.StartNodesAsync();

        Assert.Contains("painted blue", await worker.Process.StandardOutput.ReadToEndAsync().WaitAsync(MaxWait), StringComparison.Ordinal);
    }
}
