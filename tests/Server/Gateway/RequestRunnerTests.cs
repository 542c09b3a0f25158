using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests timing behavior that network latency would hide.</summary>
public sealed class RequestRunnerTests
{
    [Fact]
    public async Task Requests_LongRunningBatch_YieldTheThreadInBetween()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var (begun, begunInline) = (0, 0);
        using var isInline = new ThreadLocal<bool>();
        var time = new FakeTimeProvider();
        var store = new SingleNodeStore
        {
            OnRead = (_, _) =>
            {
                begun++;
                begunInline += isInline.Value ? 1 : 0;

                // This stands for a request that occupies the thread for a millisecond.
                time.Advance(TimeSpan.FromMilliseconds(1));
                return Task.CompletedTask;
            },
        };
        var input = new Pipe();
        await input.Writer.WriteAsync(RawClient.Frame([.. Enumerable.Range(0, 100).Select(tag => Messages.Get("/f", tag: tag))]));
        await input.Writer.CompleteAsync();
        var context = new DefaultConnectionContext("test", new DuplexPipe(input.Reader, new Pipe().Writer), new DuplexPipe(input.Reader, input.Writer));
        var connection = new GatewayConnection(
            context, store, new(), new(services.GetRequiredService<IMeterFactory>()), Guards(), NullLogger.Instance, time);
        isInline.Value = true;
        var running = connection.RunAsync();
        isInline.Value = false;

        Assert.InRange(begunInline, 1, 99);
        await running;
        Assert.Equal(100, begun);
    }

    [Fact]
    public async Task Tag_ReusedAsItsResponseIsSent_IsFree()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var metrics = new GatewayMetrics(services.GetRequiredService<IMeterFactory>());
        var answers = new List<Response>();
        var request = new IncomingRequest { Tag = 0, Verb = DoozerVerb.Self };
        RequestRunner runner = null!;
        runner = new(
            new(new SingleNodeStore(), new(), metrics, Guards(), null),
            answer =>
            {
                answers.Add(answer.Response);
                if (answers.Count == 1)
                {
                    // This simulates the fastest possible client. SELF is answered before the call returns.
                    Assert.True(runner.StartAsync(request).AsTask().IsCompletedSuccessfully);
                }
            },
            new(Guards().Transfers.Requests, Assert.Fail),
            new(Guards().Transfers.Responses, Assert.Fail),
            metrics,
            NullLogger.Instance,
            "test");

        await runner.StartAsync(request);

        Assert.Equal([false, false], answers.Select(answer => answer.HasErrCode));
    }

    private static GatewayGuards Guards() => new(new(TimeProvider.System), new(1), new(1), new(NullLoggerFactory.Instance));

    private sealed class DuplexPipe(PipeReader input, PipeWriter output) : IDuplexPipe
    {
        public PipeReader Input => input;

        public PipeWriter Output => output;
    }
}
