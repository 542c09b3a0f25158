using System.Net;

namespace Orleans.Doozer.Embedded;

/// <summary>A silo's host and client port. Its other ports have the offsets of doozerd, so clients find both alike.</summary>
internal sealed record SiloAddresses(string Host, int Port)
{
    public const int DefaultPort = 8046;
    public const int MaxPort = IPEndPoint.MaxPort - GatewayOffset;
    private const int GatewayOffset = 20_000;

    public int WebPort => Port + 5_000;

    public int SiloPort => Port + 10_000;

    public int RegisterPort => Port + 15_000;

    public int GatewayPort => Port + GatewayOffset;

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
        if (Uri.CheckHostName(text) == UriHostNameType.IPv6 && !text.StartsWith('['))
        {
            text = $"[{text}]";
        }

        if (text.AsSpan().ContainsAny("/\\?#@") || !Uri.TryCreate($"tcp://{text}", UriKind.Absolute, out var uri))
        {
            return null;
        }

        if (uri.Host is "" or "0.0.0.0" or "[::]" || uri.Port is 0 or > MaxPort)
        {
            return null;
        }

        return new(uri.Host, uri.IsDefaultPort ? DefaultPort : uri.Port);
    }

    public override string ToString() => $"{Host}:{Port}";
}
