using System.Reflection;

namespace Orleans.Doozer.Client.Tests;

public sealed class DoubleBarrierTests
{
    [Fact]
    public async Task Enter_LeaseIsLostWhileTheEntryIsWritten_ReportsTheLease()
    {
        await using var lease = new ManualLease();
        var barrier = new DoubleBarrier(DispatchProxy.Create<IDoozer, UnansweredCommits>(), "/import", count: 2);
        var entering = barrier.EnterAsync(lease);

        // Without a synchronization context, the write's failure reaches the barrier before the token's other callbacks run.
        await Task.Run(lease.Lose);

        Assert.Equal(DoozerErrorCode.LeaseEnded, (await Assert.ThrowsAsync<DoozerException>(() => entering)).Code);
    }

    /// <summary>A client whose commits complete only when they are canceled.</summary>
    public class UnansweredCommits : DispatchProxy
    {
        protected override object Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            var commit = new TaskCompletionSource<TransactionResult>();
            var token = args!.OfType<CancellationToken>().Single();
            token.Register(() => commit.SetCanceled(token));
            return commit.Task;
        }
    }

    private sealed class ManualLease : IDoozerLease
    {
        private readonly CancellationTokenSource _lost = new();

        public LeaseId Id => new(1);

        public CancellationToken Lost => _lost.Token;

        public void Lose() => _lost.Cancel();

        public ValueTask DisposeAsync()
        {
            _lost.Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
