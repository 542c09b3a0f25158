using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Clustering;

/// <summary>Addresses of membership register listeners. They have no default port.</summary>
internal static class RegisterAddress
{
    /// <summary>The register of a doozerd node listens on its client port plus this offset.</summary>
    public const int PortOffset = NodePorts.RegisterOffset;

    /// <summary>Splits <c>host:port</c>.</summary>
    public static bool TryParse(string? address, out string host, out int port)
    {
        var error = ServerAddress.ParseNodeSetting(address ?? "", defaultPort: null, out var parsed);
        (host, port) = error == AddressError.None ? (parsed.Host, parsed.Port) : ("", 0);
        return error == AddressError.None;
    }

    /// <summary>Reads the addresses of a URI <c>doozer:?ca=host:port&amp;ca=host:port</c>, as written.</summary>
    /// <exception cref="FormatException">The URI is invalid.</exception>
    public static IReadOnlyList<string> ParseUri(string uri)
    {
        if (!uri.StartsWith(DoozerUri.Prefix, StringComparison.Ordinal))
        {
            throw new FormatException(
                $"'{DoozerUri.WithoutQuery(uri)}' is not a cluster address: write doozer:?ca=host:port&ca=host:port.");
        }

        var addresses = DoozerUri.ListAddresses(uri);
        if (addresses.FirstOrDefault(address => address.Contains(',', StringComparison.Ordinal)) is { } list)
        {
            list = DoozerUri.WithoutPassword(list);
            throw new FormatException($"'{list}' is more than one address: write ca= before each, {DoozerUri.SplitList(list)}.");
        }

        if (addresses.FirstOrDefault(address => !TryParse(address, out _, out _)) is { } invalid)
        {
            throw new FormatException($"'{DoozerUri.WithoutPassword(invalid)}' in the URI is not an address: write host:port.");
        }

        return addresses.Count > 0 ? addresses
            : throw new FormatException($"'{DoozerUri.WithoutQuery(uri)}' names no address: write doozer:?ca=host:port.");
    }
}
