using System.Net;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Server;

/// <summary>
/// Validates <see cref="DoozerEndpointOptions"/>, and derives the settings that doozerd reads from its options.
/// </summary>
internal static class EmbeddedSettings
{
    public const string MissingCertificate =
        "a CA (DOOZER_TLSCA) is set without this silo's certificate. Set DOOZER_TLSCERT and DOOZER_TLSKEY too.";

    private const int DefaultWebPort = 8000;

    /// <param name="options">The endpoints' options.</param>
    /// <param name="store">The node's options, with the address that the node publishes.</param>
    /// <param name="clustering">The credentials of the membership register, or null.</param>
    /// <param name="protection">How the silo protects its other ports.</param>
    /// <exception cref="OrleansConfigurationException">An option is invalid.</exception>
    public static NodeSettings Read(
        DoozerEndpointOptions options, DoozerOptions store, ClusterIdentity? clustering, PortProtection? protection = null)
    {
        var listen = ReadListen(options);
        var published = ServerAddress.TryParse(store.Address, out var address) ? address : new(Environment.MachineName, 0);
        var hasPort = listen is not null || options.Web is not null;
        var settings = new NodeSettings(published, listen)
        {
            Identity = hasPort ? ReadIdentity(options, clustering) : null,
            OrleansIdentity = clustering,
            Protection = protection,
            Web = ReadWeb(options, published.Host),
            ReadWriteSecret = options.ReadWriteSecret,
            ReadOnlySecret = options.ReadOnlySecret,
            AcceptsInsecure = options.Insecure,
            ClusterName = store.ClusterName,
            DisplayName = store.DisplayName,
            DataDirectory = store.DataDirectory,
            Stores = [.. store.Stores.Distinct(StringComparer.Ordinal).OrderBy(name => name != DoozerOptions.DefaultStore)],
        };
        if (settings.IsInsecure && !options.Insecure)
        {
            throw Invalid($"Listen {listen} lets other machines connect without authentication. To protect all ports, "
                + $"{settings.SecurityRemedy} ('doozer secret' generates a secret). On a trusted network, set Insecure.");
        }

        if (NodeCredentials.FindRefusal(settings) is { } refusal)
        {
            var call = options.Section is null ? "AddDoozerEndpoints" : "UseEmbeddedDoozer";
            throw new OrleansConfigurationException($"{call}: {refusal}.");
        }

        return settings;
    }

    /// <summary>Returns the address at which other machines reach the client port, or null if they cannot.</summary>
    /// <remarks>
    /// Silos on different machines may all listen on the same loopback address. They must not publish it, because a node takes
    /// over the vote of an unresponsive node that has its address.
    /// Until the silo's own address is known, only an address that does not depend on it is returned.
    /// </remarks>
    public static string? FindPublishedAddress(DoozerEndpointOptions options, IPAddress? silo)
    {
        if (ReadListen(options) is not { } listen)
        {
            return null;
        }

        if (options.Advertise is { } advertise)
        {
            return Parse(nameof(options.Advertise), advertise, listen.Port).ToString();
        }

        var isWildcard = listen.Address.Equals(IPAddress.Any) || listen.Address.Equals(IPAddress.IPv6Any);
        if (!isWildcard && !IPAddress.IsLoopback(listen.Address))
        {
            return new ServerAddress($"{listen.Address}", listen.Port).ToString();
        }

        if (silo is null || (IPAddress.IsLoopback(listen.Address) && !IPAddress.IsLoopback(silo)))
        {
            return null;
        }

        return new ServerAddress($"{(isWildcard ? silo : listen.Address)}", listen.Port).ToString();
    }

    /// <summary>Creates the error for an invalid option.</summary>
    public static OrleansConfigurationException Invalid(string problem) => new($"AddDoozerEndpoints: {problem}");

    /// <summary>Creates the error for a port that cannot be opened, with the setting from which that port follows.</summary>
    public static OrleansConfigurationException CannotListen(DoozerEndpointOptions options, string option, string failure) =>
        options.Section is { } section
            ? new($"UseEmbeddedDoozer: {failure}. Choose another port in {section}:Address.")
            : Invalid($"{failure}. Choose another address for {option}.");

    private static IPEndPoint? ReadListen(DoozerEndpointOptions options) =>
        options.Listen is { } text ? ParseEndpoint(nameof(options.Listen), text, ServerAddress.DefaultPort) : null;

    private static WebSettings? ReadWeb(DoozerEndpointOptions options, string nodeName)
    {
        if (options.Web is not { } text)
        {
            return null;
        }

        if (options.WebHosts.FirstOrDefault(host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } invalid)
        {
            throw Invalid($"WebHosts '{invalid}' is not a host name. Write it without http:// and without a port.");
        }

        var address = ParseEndpoint(nameof(options.Web), text, DefaultWebPort);
        var name = new ServerAddress($"{address.Address}", address.Port);
        return new(name, address, IsDefault: false, options.WebRemote, [nodeName, .. options.WebHosts]) { PushesMetrics = false };
    }

    private static ClusterIdentity? ReadIdentity(DoozerEndpointOptions options, ClusterIdentity? clustering)
    {
        if (options.Identity is null && clustering is not null)
        {
            return clustering;
        }

        var settings = options.Identity ?? NodeCredentials.Select(IdentitySettings.FromEnvironment());
        if (NodeCredentials.LacksCertificate(settings))
        {
            throw Invalid(MissingCertificate);
        }

        try
        {
            return settings.Open();
        }
        catch (FormatException exception)
        {
            throw Invalid($"{exception.Message}.");
        }
    }

    private static IPEndPoint ParseEndpoint(string option, string text, int defaultPort)
    {
        var (host, port) = Parse(option, text, defaultPort);
        if (host.Equals("localhost", StringComparison.OrdinalIgnoreCase))
        {
            return new(IPAddress.Loopback, port);
        }

        return IPAddress.TryParse(host, out var address)
            ? new(address, port)
            : throw Invalid($"{option} '{text}' is not an IP address. Write one, such as 10.0.0.2:{port} or 0.0.0.0:{port}.");
    }

    private static ServerAddress Parse(string option, string text, int defaultPort) =>
        ServerAddress.ParseNodeSetting(SettingText.Unquote(text), defaultPort, out var address) == AddressError.None
            ? address
            : throw Invalid($"{option} '{text}' is not an address. Write host:port, such as 127.0.0.1:{defaultPort}.");
}
