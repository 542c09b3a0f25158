namespace Orleans.Doozer.Protocol;

internal sealed partial class Request
{
    /// <summary>
    /// Gets the handler of the responses that the node pushes ahead of the last one. It runs on the connection's reader, so it
    /// must neither block nor call application code. If it throws, the request fails.
    /// </summary>
    public Action<Response>? OnPushed { get; init; }
}
