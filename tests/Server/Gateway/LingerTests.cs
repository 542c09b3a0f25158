using System.IO.Pipelines;
using System.Text;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Hosting;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Gateway.Tests;

public sealed class LingerTests : IDuplexPipe
{
    private readonly FakeTimeProvider _clock = new();
    private readonly Pipe _pipe = new();
    private readonly Pipe _responses = new();

    PipeReader IDuplexPipe.Input => _pipe.Reader;

    PipeWriter IDuplexPipe.Output => _responses.Writer;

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
    public async Task PlaintextClient_IsStillSendingItsFirstFrame_FinishesAndReceivesTheError()
    {
        await using var connection = new DefaultConnectionContext { Transport = this };
        var serving = PlaintextDetector.RejectPlaintextAsync(connection, _ => Task.CompletedTask, _clock);

        await _pipe.Writer.WriteAsync(new byte[1 << 20]).AsTask().WaitAsync(TestTimes.Hang);
        await _pipe.Writer.CompleteAsync();
        await serving.WaitAsync(TestTimes.Hang);

        Assert.True(_responses.Reader.TryRead(out var response));
        Assert.Contains(Handshake.Wanted, Encoding.UTF8.GetString(response.Buffer), StringComparison.Ordinal);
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
