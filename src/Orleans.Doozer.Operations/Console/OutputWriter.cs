using System.Buffers;
using System.Text;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Operations.Console;

/// <summary>Reports that the reader closed standard output. The command then exits silently, like a Unix filter.</summary>
internal sealed class OutputClosedException() : Exception("standard output is closed");

/// <summary>Buffers a command's output and writes it to standard output in large chunks.</summary>
internal sealed class OutputWriter(Stream stream)
{
    private const int FlushThresholdBytes = 32 * 1024;

    // EPIPE, and what Windows reports in its place: ERROR_BROKEN_PIPE and ERROR_NO_DATA.
    private static readonly int[] ClosedPipe = [32, unchecked((int)0x8007006D), unchecked((int)0x800700E8)];

    private readonly ArrayBufferWriter<byte> pending = new();

    internal void Write(string text) => Encoding.UTF8.GetBytes(text, pending);

    internal void Write(ReadOnlySpan<byte> bytes) => pending.Write(bytes);

    /// <summary>Flushes the buffer once it is large enough to justify a system call.</summary>
    internal Task FlushIfLargeAsync(CancellationToken cancellationToken) =>
        pending.WrittenCount < FlushThresholdBytes ? Task.CompletedTask : FlushAsync(cancellationToken);

    internal async Task FlushAsync(CancellationToken cancellationToken)
    {
        if (pending.WrittenCount == 0)
        {
            return;
        }

        try
        {
            await stream.WriteAsync(pending.WrittenMemory, cancellationToken);
            await stream.FlushAsync(cancellationToken);
        }
        catch (IOException exception)
        {
            throw ClosedPipe.Contains(exception.HResult)
                ? new OutputClosedException()
                : new CommandException($"cannot write to standard output: {exception.Message}");
        }
        finally
        {
            pending.ResetWrittenCount();
        }
    }
}
