namespace Orleans.Doozer.Benchmarks.Sessions;

/// <summary>A session that uses the client library with <see cref="DoozerClientOptions.SinglePort"/>.</summary>
internal sealed class PortSession(DoozerClient client) : LibrarySession(client)
{
    /// <summary>Connects to the cluster. Fails if no node responds.</summary>
    public static async Task<PortSession> OpenAsync(IReadOnlyList<Endpoint> endpoints, CancellationToken cancellationToken)
    {
        var session = new PortSession(DoozerClient.Connect(Endpoint.ToUri(endpoints), new() { SinglePort = true }));
        try
        {
            await session.NullAsync().WaitAsync(cancellationToken);
            return session;
        }
        catch
        {
            await session.DisposeAsync();
            throw;
        }
    }

    public override Task NullAsync() => client.StatAsync("/", DoozerRead.Local);

    public override ValueTask DisposeAsync() => client.DisposeAsync();
}
