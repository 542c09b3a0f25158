using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer;

/// <summary>
/// Keeps an Orleans client from using a gateway until the gateway's cluster has been verified. Orleans reconnects automatically
/// to a former gateway's address, and that port opens before the node has joined a cluster. The check therefore runs after the
/// gateway's first response and before Orleans sends a request.
/// </summary>
internal static class GuardedConnection
{
    public static void UseGuard(this IConnectionBuilder builder, Func<ConnectionContext, Task> check) =>
        builder.Use(next => async context =>
        {
            var transport = context.Transport;
            context.Transport = new DuplexPipe(new GuardedInput(transport.Input, () => check(context)), transport.Output);
            try
            {
                await next(context).ConfigureAwait(false);
            }
            finally
            {
                context.Transport = transport;
            }
        });

    /// <summary>Withholds all input until the check has passed.</summary>
    private sealed class GuardedInput(PipeReader input, Func<Task> check) : PipeReader
    {
        private bool _hasPassed;

        public override ValueTask<ReadResult> ReadAsync(CancellationToken cancellationToken = default) =>
            _hasPassed ? input.ReadAsync(cancellationToken) : ReadFirstAsync(cancellationToken);

        public override bool TryRead(out ReadResult result)
        {
            result = default;
            return _hasPassed && input.TryRead(out result);
        }

        public override void AdvanceTo(SequencePosition consumed) => input.AdvanceTo(consumed);

        public override void AdvanceTo(SequencePosition consumed, SequencePosition examined) =>
            input.AdvanceTo(consumed, examined);

        public override void CancelPendingRead() => input.CancelPendingRead();

        public override void Complete(Exception? exception = null) => input.Complete(exception);

        public override ValueTask CompleteAsync(Exception? exception = null) => input.CompleteAsync(exception);

        private async ValueTask<ReadResult> ReadFirstAsync(CancellationToken cancellationToken)
        {
            var first = await input.ReadAsync(cancellationToken).ConfigureAwait(false);
            await check().ConfigureAwait(false);
            _hasPassed = true;
            return first;
        }
    }
}

/// <summary>Both directions of a connection.</summary>
internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
