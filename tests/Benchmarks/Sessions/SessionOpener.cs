namespace Orleans.Doozer.Benchmarks.Sessions;

/// <summary>Opens the connections of a load.</summary>
internal static class SessionOpener
{
    /// <summary>
    /// Opens the sessions. TCP sessions use the endpoints in turn, and each Orleans session connects to all gateways.
    /// </summary>
    /// <exception cref="UsageException">No server responds.</exception>
    public static async Task<SessionPool> OpenAsync(
        WireProtocol protocol, IReadOnlyList<Endpoint> endpoints, int connections, string clusterName, CancellationToken cancellationToken)
    {
        try
        {
            return await SessionPool.OpenAsync(
                connections,
                async index => protocol switch
                {
                    WireProtocol.Tcp => await TcpSession.OpenAsync(endpoints[index % endpoints.Count].Address, cancellationToken),
                    WireProtocol.Port => await PortSession.OpenAsync(endpoints, cancellationToken),
                    _ => await OrleansSession.OpenAsync(endpoints, clusterName, cancellationToken),
                },
                exception => exception is DoozerException refusal ? refusal.Code.ToString() : null);
        }
        catch (Exception exception) when (!cancellationToken.IsCancellationRequested)
        {
            throw new UsageException($"no connection to {string.Join(", ", endpoints)}: {exception.Message}");
        }
    }
}
