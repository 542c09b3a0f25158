using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Doozer.Silo.Tests;

/// <summary>Tests that a failed background service gives a cause for the exit, instead of aborting the process.</summary>
public sealed class HostShutdownTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Wait_ServiceFails_ReturnsItsFailure(bool isStopping)
    {
        using var service = new FailingService();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHostedService(_ => service);
        using var host = builder.Build();
        await host.StartAsync();
        await service.Started.Task.WaitAsync(TestTimes.Hang);

        Action end = isStopping ? host.Services.GetRequiredService<IHostApplicationLifetime>().StopApplication : service.Fault.SetResult;
        end();
        var failure = await HostShutdown.WaitAsync(host).WaitAsync(TestTimes.Hang);

        Assert.StartsWith("a background service failed: System.IO.IOException: no disk", failure?.Message, StringComparison.Ordinal);
    }

    private sealed class FailingService : BackgroundService
    {
        public TaskCompletionSource Started { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Fault { get; } = new();

        protected override async Task ExecuteAsync(CancellationToken stoppingToken)
        {
            Started.SetResult();
            await Fault.Task.WaitAsync(stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw new IOException("no disk");
        }
    }
}
