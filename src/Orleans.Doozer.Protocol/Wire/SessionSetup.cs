using Google.Protobuf;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The requests that precede all others on a new connection: the secret key, and the choice of the store.</summary>
internal static class SessionSetup
{
    private const string DefaultStore = "default";

    /// <exception cref="CommandException">The node rejects the secret key, or does not serve the store.</exception>
    internal static async Task RunAsync(WireConnection connection, DoozerUri uri, CancellationToken cancellationToken)
    {
        if (uri.SecretKey is { } secret)
        {
            await AuthenticateAsync(connection, secret, cancellationToken).ConfigureAwait(false);
        }

        if (uri.Store is { } store)
        {
            await SelectStoreAsync(connection, store, cancellationToken).ConfigureAwait(false);
        }
    }

    private static async Task AuthenticateAsync(WireConnection connection, string secret, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Access, Value = ByteString.CopyFromUtf8(secret) };
        Response response = await connection.CallAsync(request, cancellationToken).ConfigureAwait(false);
        if (response.HasErrCode)
        {
            throw Refusal(
                $"{connection.Address} rejects the secret in the URI ({ServerError.Name(response.ErrCode)}); check sk=");
        }
    }

    // The node must confirm the store by name. Otherwise, a node that ignored the request would apply writes to another store.
    private static async Task SelectStoreAsync(WireConnection connection, string store, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Route, Value = new RouteCall { Store = store }.ToByteString() };
        Response route = await connection.CallAsync(request, cancellationToken).ConfigureAwait(false);
        if (await FindSelectedAsync(connection, route, cancellationToken).ConfigureAwait(false) == store)
        {
            return;
        }

        string cause = route.ErrDetail.Length > 0 ? ServerError.Printable(route.ErrDetail) : "its version cannot select a store";
        throw Refusal($"{connection.Address} does not serve the store '{ServerError.Printable(store)}': {cause}");
    }

    private static async Task<string?> FindSelectedAsync(
        WireConnection connection, Response route, CancellationToken cancellationToken)
    {
        if (!route.HasErrCode)
        {
            return RouteAnswer.Parser.ParseFrom(route.Value).Store;
        }

        if (route.ErrCode == ServerError.UnknownVerb)
        {
            return DefaultStore;
        }

        // A node that has not copied the store yet selects it, but can describe it only in its status.
        var request = new Request { Verb = DoozerVerb.Status };
        Response status = await connection.CallAsync(request, cancellationToken).ConfigureAwait(false);
        return status.HasErrCode ? null : StatusReport.Parser.ParseFrom(status.Value).Store;
    }

    private static CommandException Refusal(string message) => new(message) { IsFinal = true };
}
