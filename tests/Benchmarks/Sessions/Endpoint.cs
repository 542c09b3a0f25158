using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Benchmarks.Sessions;

/// <summary>The client address (<c>-l</c>) of a doozerd, from which its other addresses are derived.</summary>
internal readonly record struct Endpoint(string Host, int Port)
{
    /// <summary>Parses <c>host:port</c>.</summary>
    /// <exception cref="UsageException">The text is not a valid address.</exception>
    public static Endpoint Parse(string text) => ServerAddress.TryParse(text, out var address)
        ? new Endpoint(address.Host, address.Port)
        : throw new UsageException($"--endpoints: '{text}' is no host:port");

    /// <summary>Gets the address for Doozer's protocol.</summary>
    public ServerAddress Address => new(Host, Port);

    /// <summary>Formats the URI of a cluster.</summary>
    public static string ToUri(IEnumerable<Endpoint> endpoints) =>
        "doozer:?" + string.Join('&', endpoints.Select(endpoint => $"ca={endpoint}"));

    public override string ToString() => $"{Host}:{Port}";
}
