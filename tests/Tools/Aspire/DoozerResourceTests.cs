using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Doozer.Aspire.Hosting;

namespace Orleans.Doozer.AspireTests;

/// <summary>Tests the resources that an Aspire AppHost would start, without starting them.</summary>
public sealed class DoozerResourceTests
{
    private const string Secret = "0123456789abcdefghijklmnopqrstuv";

    // The guide's project is in a folder beside the AppHost's.
    private readonly IDistributedApplicationBuilder _host = DistributedApplication.CreateBuilder(
        new DistributedApplicationOptions { ProjectDirectory = Path.Combine(Programs.Root, "client", "Samples", "Demo") });

    [Fact]
    public async Task Cluster_WithReplicas_GivesEachNodeTheSameList()
    {
        var cluster = _host.AddDoozer("coordination", port: 9000).WithReplicas(3).WithDataDirectory("/data");

        foreach (var (name, port) in new[] { ("coordination", 9000), ("coordination-2", 9001), ("coordination-3", 9002) })
        {
            var (command, _) = await ReadAsync((IResourceWithArgs)_host.Resources.Single(resource => resource.Name == name));

            var data = Path.GetFullPath($"/data/coordination/{port - 9000 + 1}");
            Assert.StartsWith($"tool exec doozerd --version {PackageVersion.Find()} --yes -- ", command, StringComparison.Ordinal);
            Assert.EndsWith(
                $" -- -l 127.0.0.1:{port} -w 127.0.0.1:{port + 5000} -a 127.0.0.1:9000,127.0.0.1:9001,127.0.0.1:9002 -d {data}",
                command,
                StringComparison.Ordinal);
        }

        Assert.Equal(
            "doozer:?ca=127.0.0.1:9000&ca=127.0.0.1:9001&ca=127.0.0.1:9002",
            await ((IResourceWithConnectionString)cluster.Resource).GetConnectionStringAsync());
    }

    [Theory]
    [InlineData("shop")]
    [InlineData("silo")]
    public void Project_OfTheGuide_RefersToThreeNodesAndWaitsForThem(string name)
    {
        Snippets.AddCluster(_host);

        var cluster = Assert.Single(_host.Resources.OfType<DoozerResource>());
        var annotations = _host.Resources.Single(project => project.Name == name).Annotations;
        Assert.Equal(3, cluster.Ports.Count);
        Assert.Contains(annotations.OfType<WaitAnnotation>(), wait => wait.Resource == cluster);
        Assert.Contains(
            annotations.OfType<ResourceRelationshipAnnotation>(), link => link.Resource == cluster && link.Type == "Reference");
    }

    /// <summary>A node refuses a list that names only itself.</summary>
    [Fact]
    public async Task Cluster_WithOneNode_GivesItNoList()
    {
        var (command, _) = await ReadAsync(_host.AddDoozer("coordination", port: 9000).Resource);

        Assert.Contains(" -- -l 127.0.0.1:9000 -w 127.0.0.1:14000 --temporary -d ", command, StringComparison.Ordinal);
    }

    /// <summary>Processes that unpack the tool concurrently interfere with each other.</summary>
    [Fact]
    public async Task Nodes_StartAtOnce_WaitUntilTheToolIsUnpackedOnce()
    {
        var (times, unpacked) = (0, new TaskCompletionSource());
        var cluster = _host.AddDoozer("coordination").WithReplicas(3).Resource;
        cluster.Unpacking = new(() =>
        {
            times++;
            return unpacked.Task;
        });
        await using var services = new ServiceCollection().BuildServiceProvider();

        var starting = _host.Resources.OfType<ExecutableResource>().Select(node => _host.Eventing.PublishAsync(new BeforeResourceStartedEvent(node, services))).ToList();

        Assert.Equal(3, starting.Count(start => !start.IsCompleted));
        unpacked.SetResult();
        await Task.WhenAll(starting);
        Assert.Equal(1, times);
    }

    /// <summary>The assembly does not carry the package version.</summary>
    [Fact]
    public void Version_OfTheToolThatIsStarted_IsThatOfThePackage() => Assert.Equal(
        "0.1.1797914810",
        PackageVersion.Read("""{ "libraries": { "Aspire.Hosting/13.6.5": {}, "Orleans.Doozer.Aspire.Hosting/0.1.1797914810": { "type": "package" } } }"""u8.ToArray()));

    [Fact]
    public async Task Project_ThatRefersToACluster_GetsItsAddressAndSecret()
    {
        var secret = _host.AddParameter("key", Secret, secret: true);
        var cluster = _host.AddDoozer("coordination", secret, port: 9000);
        var shop = _host.AddExecutable("shop", "shop", ".").WithReference(cluster);

        var (_, shopVariables) = await ReadAsync(shop.Resource);
        var (_, nodeVariables) = await ReadAsync(cluster.Resource);

        Assert.Equal("doozer:?ca=127.0.0.1:9000", shopVariables["ConnectionStrings__coordination"]);
        Assert.Equal(Secret, shopVariables["DOOZER_SECRET"]);
        Assert.Equal(Secret, nodeVariables["DOOZER_SECRET"]);
    }

    [Theory]
    [InlineData]
    [InlineData("--operation", "publish", "--publisher", "manifest")]
    public async Task Orleans_ClusteredByACluster_GetsItsSecretToo(params string[] options)
    {
        var host = DistributedApplication.CreateBuilder(options);

        // The orchestrator that would start the resources is not installed, and is not needed.
        host.Configuration["DcpPublisher:CliPath"] = host.Configuration["DcpPublisher:DashboardPath"] = "none";
        var cluster = host.AddDoozer("coordination");
        var orleans = host.AddOrleans("orleans").WithClustering(cluster).WithReminders(cluster).WithStreaming("events", cluster);
        var shop = host.AddExecutable("shop", "shop", ".").WithReference(orleans);
        var other = host.AddExecutable("other", "other", ".");
        await using var application = host.Build();

        await host.Eventing.PublishAsync(new BeforeStartEvent(application.Services, application.Services.GetRequiredService<DistributedApplicationModel>()));

        var variables = await CollectAsync(shop.Resource);
        Assert.Same(cluster.Resource.Secret, variables["DOOZER_SECRET"]);
        Assert.Contains(cluster.Resource.Secret, host.Resources);
        Assert.Equal(("Doozer", "coordination"), (variables["Orleans__Clustering__ProviderType"], variables["Orleans__Clustering__ServiceKey"]));
        Assert.Equal("coordination", variables["Orleans__Reminders__ServiceKey"]);
        Assert.Equal(
            ["Orleans__Streaming__events__ProviderType=Doozer", "Orleans__Streaming__events__ServiceKey=coordination"],
            variables.Where(each => each.Key.Contains("Streaming")).Select(each => $"{each.Key}={each.Value}").Order());
        Assert.DoesNotContain("DOOZER_SECRET", await CollectAsync(other.Resource));

        // The values are not resolved, because resolving a port blocks until the application runs.
        async Task<Dictionary<string, object>> CollectAsync(IResource resource)
        {
            var context = new EnvironmentCallbackContext(host.ExecutionContext, resource);
            foreach (var variable in resource.Annotations.OfType<EnvironmentCallbackAnnotation>())
            {
                await variable.Callback(context);
            }

            return context.EnvironmentVariables;
        }
    }

    [Fact]
    public void Clusters_WithoutPorts_ShareNone()
    {
        var ports = new[] { "one", "two" }
            .Select(name => _host.AddDoozer(name).WithReplicas(2).Resource)
            .SelectMany(cluster => cluster.ConnectionStringExpression.ValueExpression.Split("ca=").Skip(1))
            .Select(address => address.TrimEnd('&'))
            .ToList();

        Assert.Equal(4, ports.Distinct().Count());
    }

    /// <summary>Two AppHosts start concurrently, before any of their nodes is listening.</summary>
    [Fact]
    public async Task Clusters_OfTwoHosts_ShareNoPort()
    {
        IResourceWithConnectionString one = _host.AddDoozer("one").Resource;
        IResourceWithConnectionString other = DistributedApplication.CreateBuilder().AddDoozer("one").Resource;

        Assert.NotEqual(await one.GetConnectionStringAsync(), await other.GetConnectionStringAsync());
    }

    [Fact]
    public void Cluster_WhenPublished_RefersToAnExistingCluster()
    {
        var publishing = DistributedApplication.CreateBuilder(["--operation", "publish", "--publisher", "manifest"]);

        var cluster = publishing.AddDoozer("coordination").WithReplicas(3);

        Assert.Equal("{coordination-nodes.value}", cluster.Resource.ConnectionStringExpression.ValueExpression);
        Assert.DoesNotContain(publishing.Resources, resource => resource.Name == "coordination-2");
    }

    private static async Task<(string Command, IReadOnlyDictionary<string, string> Variables)> ReadAsync(IResourceWithArgs resource)
    {
        var read = await ExecutionConfigurationBuilder.Create(resource).WithArgumentsConfig().WithEnvironmentVariablesConfig()
            .BuildAsync(new DistributedApplicationExecutionContext(DistributedApplicationOperation.Run), NullLogger.Instance, CancellationToken.None);
        return (string.Join(' ', read.Arguments.Select(argument => argument.Value)), read.EnvironmentVariables.ToDictionary());
    }
}
