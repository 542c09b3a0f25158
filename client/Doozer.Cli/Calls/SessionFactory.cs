using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Calls;

/// <summary>Resolves a cluster's addresses: from its URI, or by looking up its name in a boot cluster (DzNS).</summary>
internal sealed class SessionFactory(CliConsole console)
{
    /// <summary>Returns the URI with the addresses to use. It has at least one.</summary>
    internal async Task<DoozerUri> FindAsync(string uriText, string? bootUriText, CancellationToken cancellationToken)
    {
        DoozerUri uri = ParseUri(uriText) with { Identity = ReadIdentity() };
        if (uri.ClusterName is not null && !string.IsNullOrEmpty(bootUriText))
        {
            return uri with { Addresses = await LookUpAsync(bootUriText, uri.ClusterName, cancellationToken) };
        }

        return uri.Addresses.Count > 0
            ? uri
            : throw new UsageException(
                $"cluster \"{uri.ClusterName}\" has no address: add ca=host:port to the URI, or give a boot cluster with -b");
    }

    /// <summary>Fails with a message if OpenSSL is missing. Commands without credentials do not need it.</summary>
    internal static void RequireOpenSsl()
    {
        if (SystemLibraries.FindOpenSslProblem() is { } problem)
        {
            throw new CommandException(problem);
        }
    }

    private static DoozerUri ParseUri(string text)
    {
        try
        {
            return DoozerUri.Parse(text);
        }
        catch (FormatException exception)
        {
            throw new UsageException(exception.Message);
        }
    }

    private ClusterIdentity? ReadIdentity()
    {
        var settings = IdentitySettings.FromEnvironment(console.Variable);
        if (settings != new IdentitySettings())
        {
            RequireOpenSsl();
        }

        try
        {
            return SystemCaStore.Without(() => settings.Open(acceptsToken: true));
        }
        catch (FormatException exception)
        {
            throw new CommandException(exception.Message);
        }
    }

    private async Task<IReadOnlyList<ServerAddress>> LookUpAsync(
        string bootUriText, string name, CancellationToken cancellationToken)
    {
        DoozerUri boot = ParseUri(bootUriText) with { Identity = ReadIdentity() };
        if (boot.Addresses.Count == 0)
        {
            throw new UsageException("bad boot URI: it has no address (ca=)");
        }

        using var session = new Session(boot, console);
        string directory = ControlPaths.AddressesOf(name);
        long revision = await session.GetRevisionAsync(cancellationToken);
        var addresses = new List<ServerAddress>();
        try
        {
            foreach (string entry in await session.Client.ListAsync(directory, Session.At(revision), cancellationToken))
            {
                addresses.Add(await ReadAddressAsync(session, $"{directory}/{entry}", revision, cancellationToken));
            }
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.NoEntry)
        {
            // The cluster is not registered. This is reported below, like an empty directory.
        }

        return addresses.Count > 0
            ? addresses
            : throw new CommandException($"the boot cluster has no address of cluster \"{name}\": {directory} is empty");
    }

    private static async Task<ServerAddress> ReadAddressAsync(
        Session session, string path, long revision, CancellationToken cancellationToken)
    {
        DoozerEntry? file = await session.Client.GetAsync(path, Session.At(revision), cancellationToken);
        return ServerAddress.TryParse(file?.Text ?? "", out ServerAddress address)
            ? address
            : throw new CommandException($"the file {path} of the boot cluster contains no valid address");
    }
}
