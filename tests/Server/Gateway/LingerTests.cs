using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Connections;

namespace Orleans.Doozer.Gateway.Tests;

public sealed class LingerTests : IDuplexPipe
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Pipe _pipe = new();

    PipeReader IDuplexPipe.Input => _pipe.Reader;

    PipeWriter IDuplexPipe.Output => throw new NotSupportedException("a linger sends nothing");

    [Fact]
    public async Task AfterRejection_ClientPausesAndResumes_DiscardsUntilTheLimit()
    {
        await using var connection = new DefaultConnectionContext { Transport = this };
        var linger = Linger.AfterRejectionAsync(connection, _clock);

        _clock.Advance(Linger.MaxDuration / 2);

        // A write of this size completes only once it has been read.
        await _pipe.Writer.WriteAsync(new byte[1 << 20]).AsTask().WaitAsync(TestTimes.Hang);
        Assert.False(linger.IsCompleted);
        _clock.Advance(Linger.MaxDuration / 2);
        await linger.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task AfterRejection_NodeStops_Completes()
    {
        using var stop = new CancellationTokenSource();
        await using var connection = new DefaultConnectionContext { Transport = this };
        connection.Features.Set<IConnectionLifetimeNotificationFeature>(new Lifetime { ConnectionClosedRequested = stop.Token });
        var linger = Linger.AfterRejectionAsync(connection, _clock);
        Assert.False(linger.IsCompleted);

        await stop.CancelAsync();

        await linger.WaitAsync(TestTimes.Hang);
    }

    [Fact]
    public async Task UntilIdle_ClientPauses_CompletesBeforeTheLimit()
    {
        await using var connection = new DefaultConnectionContext { Transport = this };
        var linger = Linger.UntilIdleAsync(connection, _clock);
        Assert.False(linger.IsCompleted);

        _clock.Advance(Linger.MaxDuration / 2);

        await linger.WaitAsync(TestTimes.Hang);
    }

    private sealed class Lifetime : IConnectionLifetimeNotificationFeature
    {
        public CancellationToken ConnectionClosedRequested { get; set; }

        public void RequestClose() => throw new NotSupportedException("only the host requests a close");
    }
}
