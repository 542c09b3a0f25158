using System.Net;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Embedded;

/// <summary>A silo's host and client port. Its other ports have the offsets of doozerd, so clients find both alike.</summary>
internal sealed record SiloAddresses(string Host, int Port)
{
    public int WebPort => Port + NodePorts.WebOffset;

    public int SiloPort => Port + NodePorts.SiloOffset;

    public int RegisterPort => Port + NodePorts.RegisterOffset;

    public int GatewayPort => Port + NodePorts.GatewayOffset;

    public string Register => $"{Host}:{RegisterPort}";

    /// <summary>Gets the host's IP address, or null if it needs a name server.</summary>
    public IPAddress? Literal
    {
        get
        {
            if (Host == "localhost")
            {
                return IPAddress.Loopback;
            }

            return IPAddress.TryParse(Host, out var address) ? address : null;
        }
    }

    public bool IsLoopback => Literal is { } address && IPAddress.IsLoopback(address);

    /// <summary>Parses <c>host</c>, <c>host:port</c>, <c>::1</c> or <c>[::1]:port</c>. Returns null for other text.</summary>
    public static SiloAddresses? Parse(string text)
    {
        // Unlike doozerd, this call has always accepted an empty port.
        if (text.EndsWith(':') && !text.EndsWith("::", StringComparison.Ordinal))
        {
            text = text[..^1];
        }

        if (ServerAddress.ParseNodeSetting(text, NodePorts.DefaultClient, out var address) != AddressError.None)
        {
            return null;
        }

        // Silos compare their addresses as text, so the host gets its canonical spelling.
        if (!Uri.TryCreate($"tcp://{address}", UriKind.Absolute, out var uri) || uri.Host is "0.0.0.0" or "[::]")
        {
            return null;
        }

        return address.Port <= NodePorts.MaxClient ? new(uri.Host, address.Port) : null;
    }

    public override string ToString() => $"{Host}:{Port}";
}
