using System.Globalization;
using System.Net;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>The reason why a string is not a valid address.</summary>
internal enum AddressError
{
    None,
    InvalidPort,
    MissingHost,
    InvalidHost,
}

/// <summary>A host and a port. The host is kept as written, so a machine whose IP address changes is found again.</summary>
internal readonly record struct ServerAddress(string Host, int Port)
{
    internal const int DefaultPort = NodePorts.DefaultClient;

    private const int MaxHostLength = 255;

    /// <summary>
    /// Parses an address that a client connects to: <c>host</c>, <c>host:port</c>, <c>[::1]:port</c>, <c>[::1]</c> or <c>::1</c>.
    /// The host name is left to the resolver to validate.
    /// </summary>
    internal static bool TryParse(string text, out ServerAddress address) =>
        Parse(text, DefaultPort, isNodeSetting: false, out address) == AddressError.None;

    /// <summary>Parses an address that configures a node. Its host must be a DNS name or an IP address.</summary>
    /// <param name="text">The address, in the forms of <see cref="TryParse"/>. Unbalanced brackets are ignored.</param>
    /// <param name="defaultPort">The port of an address without one. If null, the last colon always starts the port.</param>
    /// <param name="address">The result.</param>
    internal static AddressError ParseNodeSetting(string text, int? defaultPort, out ServerAddress address) =>
        Parse(text, defaultPort, isNodeSetting: true, out address);

    /// <inheritdoc/>
    public override string ToString() => Host.Contains(':', StringComparison.Ordinal) ? $"[{Host}]:{Port}" : $"{Host}:{Port}";

    private static AddressError Parse(string text, int? defaultPort, bool isNodeSetting, out ServerAddress address)
    {
        address = default;
        var colon = text.LastIndexOf(':');
        var isBracketed = text.StartsWith('[');
        var followsBracket = colon > 0 && text[colon - 1] == ']' && (isBracketed || isNodeSetting);
        var isOnlyColon = colon == text.IndexOf(':', StringComparison.Ordinal) && !(isBracketed && text.EndsWith(']'));
        var hasPort = colon >= 0 && (defaultPort is null || followsBracket || isOnlyColon);
        if ((hasPort ? ParsePort(text.AsSpan(colon + 1)) : defaultPort) is not { } port)
        {
            return AddressError.InvalidPort;
        }

        var written = hasPort ? text[..colon] : text;
        var host = isNodeSetting ? written.Trim('[', ']') : isBracketed ? Unbracket(written) : written;
        if (host.Length == 0)
        {
            return AddressError.MissingHost;
        }

        if (isNodeSetting ? Uri.CheckHostName(host) == UriHostNameType.Unknown : host.Length > MaxHostLength || host.Any(IsBlank))
        {
            return AddressError.InvalidHost;
        }

        address = new ServerAddress(host, port);
        return AddressError.None;
    }

    private static int? ParsePort(ReadOnlySpan<char> text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var port) && port is > 0 and <= IPEndPoint.MaxPort
            ? port : null;

    private static string Unbracket(string host) =>
        host.IndexOf(']', StringComparison.Ordinal) == host.Length - 1 ? host[1..^1] : "";

    private static bool IsBlank(char character) => char.IsWhiteSpace(character) || char.IsControl(character);
}
