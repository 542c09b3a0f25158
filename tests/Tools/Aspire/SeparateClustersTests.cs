using Aspire.Hosting;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Logging.Abstractions;

namespace Orleans.Doozer.AspireTests;

/// <summary>
/// Starts real nodes with the arguments and variables of an AppHost whose resources share a secret. Each string is one run. It
/// lists the resources in the order of their ports, each as a letter and its number of nodes.
/// </summary>
public sealed class SeparateClustersTests : IDisposable
{
    private const string Secret = "4fb1c9d27e6a53088b0e7a95f3d1c642";
    private readonly string _root = Directory.CreateTempSubdirectory("doozer-aspire-").FullName;
    private readonly int[] _ports = TakeConsecutivePorts(6);
    private readonly HashSet<string> _written = [];
    private readonly FailureLogs _logs;

    public SeparateClustersTests() => _logs = new(_root);

    public void Dispose()
    {
        _logs.Dispose();
        Directory.Delete(_root, recursive: true);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Resource_AddedAboveOneWithData_GetsAClusterOfItsOwn()
    {
        await RunAsync("a3");
        await RunAsync("b3 a3");
    }

    [Theory]
    [Trait(Tier.Name, Tier.Scheduled)]
    [InlineData("a3 b3", "b3 a3", "a3", "b3 a3")]
    [InlineData("a3", "b1 a3", "c1 b1 a3", "a3 b1 c1")]
    [InlineData("a1", "b3 a1", "a3 b3")]
    public async Task Resources_AddedRemovedOrReordered_KeepTheirOwnData(params string[] runs)
    {
        foreach (var run in runs)
        {
            await RunAsync(run);
        }
    }

    private static int[] TakeConsecutivePorts(int count)
    {
        int[] ofOneNode = [0, 5_000, 10_000, 15_000, 20_000];
        var offsets = ofOneNode.SelectMany(offset => Enumerable.Range(offset, count)).Skip(1);
        return [.. Enumerable.Range(TestPorts.Take(1, [.. offsets])[0], count)];
    }

    private async Task<DoozerdProcess> CreateNodeAsync(ExecutableResource resource, int port)
    {
        var read = await ExecutionConfigurationBuilder.Create(resource).WithArgumentsConfig().WithEnvironmentVariablesConfig()
            .BuildAsync(new(DistributedApplicationOperation.Run), NullLogger.Instance, CancellationToken.None);
        var arguments = read.Arguments.Select(argument => argument.Value).SkipWhile(argument => argument != "--").Skip(1);
        var node = new DoozerdProcess("127.0.0.1", port, [.. arguments]) { LogFile = Path.Combine(_root, $"{resource.Name}.log") };
        foreach (var (name, value) in read.EnvironmentVariables)
        {
            node.Environment[name] = value;
        }

        return node;
    }

    private async Task RunAsync(string resources)
    {
        var host = DistributedApplication.CreateBuilder();
        var secret = host.AddParameter("secret", Secret, secret: true);
        var port = _ports[0];
        foreach (var resource in resources.Split(' '))
        {
            var replicas = resource[1] - '0';
            host.AddDoozer(resource[..1], secret, port).WithReplicas(replicas).WithDataDirectory(_root);
            port += replicas;
        }

        var nodes = await Task.WhenAll(host.Resources.OfType<ExecutableResource>().Zip(_ports, CreateNodeAsync));
        try
        {
            await Task.WhenAll(nodes.Select(node => node.StartAsync()));
            foreach (var cluster in host.Resources.OfType<DoozerResource>())
            {
                await CheckAsync(cluster);
            }

            Assert.All(nodes, node => Assert.True(node.IsRunning, node.Log));
        }
        finally
        {
            await Task.WhenAll(nodes.Select(node => node.DisposeAsync().AsTask()));
        }
    }

    private async Task CheckAsync(DoozerResource cluster)
    {
        var options = new DoozerClientOptions { Identity = new() { Secret = Secret }, RequestTimeout = TestTimes.Hang };
        await using var client = DoozerClient.Connect(cluster.ConnectionStringExpression.ValueExpression, options);
        if (_written.Add(cluster.Name))
        {
            await client.SetAsync("/owner", cluster.Name, Revision.Missing);
        }

        Assert.Equal(cluster.Name, (await client.GetAsync("/owner"))?.Text);
        await Wait.UntilAsync(
            async () => (await client.WalkAsync("/ctl/node/*/addr").Select(file => file.Text).ToHashSetAsync())
                .SetEquals(cluster.Addresses),
            $"the members of {cluster.Name} are its own nodes");
    }
}
