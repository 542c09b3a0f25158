using System.Diagnostics;
using Aspire.Hosting.Testing;

// Usage: apphost DOOZER REPLICAS [DIRECTORY]. The first run writes a file, and the second run reads it. The second run takes its
// ports while the first one's nodes are running, as after a quick restart.
using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(4));
await using var first = CreateBuilder();
var firstRun = await StartAsync(first);
await RunCliAsync(first, "put", "/price", "12");

await using var second = CreateBuilder();
var starting = StartAsync(second);
await firstRun.StopAsync(timeout.Token);
var secondRun = await starting;
await RunCliAsync(second, "get", "/price");
await RunCliAsync(second, "put", "/stock", "7");
await secondRun.StopAsync(timeout.Token);

IDistributedApplicationTestingBuilder CreateBuilder()
{
    var builder = DistributedApplicationTestingBuilder.Create();
    var cluster = builder.AddDoozer("coordination").WithReplicas(int.Parse(args[1]));
    if (args is [_, _, var directory])
    {
        cluster.WithDataDirectory(directory);
    }

    return builder;
}

async Task<DistributedApplication> StartAsync(IDistributedApplicationTestingBuilder builder)
{
    var application = await builder.BuildAsync(timeout.Token);
    await application.StartAsync(timeout.Token);
    foreach (var node in builder.Resources.OfType<ExecutableResource>())
    {
        await application.ResourceNotifications.WaitForResourceHealthyAsync(
            node.Name, WaitBehavior.StopOnResourceUnavailable, timeout.Token);
    }

    return application;
}

async Task RunCliAsync(IDistributedApplicationTestingBuilder builder, params string[] arguments)
{
    var cluster = builder.Resources.OfType<DoozerResource>().Single();
    var start = new ProcessStartInfo(args[0], ["-t", "60s", .. arguments]) { RedirectStandardOutput = true };
    start.Environment["DOOZER_URI"] = await cluster.ConnectionStringExpression.GetValueAsync(timeout.Token);
    start.Environment["DOOZER_SECRET"] = await cluster.Secret.GetValueAsync(timeout.Token);
    using var cli = Process.Start(start)!;
    var output = await cli.StandardOutput.ReadToEndAsync(timeout.Token);
    await cli.WaitForExitAsync(timeout.Token);
    Console.WriteLine($"doozer {arguments[0]} {arguments[1]} exited with {cli.ExitCode}: {output}");
}
