using System.IO.Pipelines;
using Microsoft.AspNetCore.Connections;

namespace Orleans.Doozer.Server.Tests;

/// <summary>A connection without a socket, which discards its output and records an abort.</summary>
internal sealed class PipeConnection : DefaultConnectionContext, IDuplexPipe
{
    private readonly Pipe _input = new();

    public PipeConnection() => Transport = this;

    public PipeReader Input => _input.Reader;

    public PipeWriter Output { get; } = PipeWriter.Create(Stream.Null);

    public PipeWriter Peer => _input.Writer;

    public string? AbortReason { get; private set; }

    public override void Abort(ConnectionAbortedException abortReason) => AbortReason = abortReason.Message;
}
