using System.Text.RegularExpressions;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Protocol.Wire;

/// <summary>A parsed <c>doozer:?</c> URI: a cluster's addresses, name and secret key.</summary>
internal sealed partial record DoozerUri(IReadOnlyList<ServerAddress> Addresses, string? ClusterName, string? SecretKey)
{
    internal const string Default = "doozer:?ca=127.0.0.1:8046";

    /// <summary>
    /// Gets the credentials, or null if the cluster needs none. They are never part of a URI, because URIs are logged.
    /// </summary>
    internal ClusterIdentity? Identity { get; init; }

    /// <summary>Gets the store that each connection selects, or null for the store that the port serves by default.</summary>
    internal string? Store { get; init; }

    internal const string Prefix = "doozer:?";

    /// <summary>Parses a URI and ignores unknown parameters. Throws with a one-line message if it is invalid.</summary>
    internal static DoozerUri Parse(string text)
    {
        if (!text.StartsWith(Prefix, StringComparison.Ordinal))
        {
            throw new FormatException($"bad URI \"{WithoutQuery(text)}\": it must start with {Prefix}, for example {Default}");
        }

        var addresses = new List<ServerAddress>();
        string? clusterName = null;
        string? secretKey = null;
        foreach ((string encodedName, string? encodedValue) in Parameters(text))
        {
            string name = Decode(encodedName);
            string value = Decode(encodedValue ?? "");
            switch (name)
            {
                case "ca":
                    addresses.Add(ParseAddress(value));
                    break;
                case "cn":
                    // A wrong separator makes the password a part of the name, which errors quote.
                    clusterName ??= MisplacedPassword().Replace(value, "***");
                    break;
                case "sk":
                    secretKey ??= value;
                    break;
            }
        }

        return addresses.Count > 0 || !string.IsNullOrEmpty(clusterName)
            ? new DoozerUri(addresses, string.IsNullOrEmpty(clusterName) ? null : clusterName, secretKey)
            : throw new FormatException("bad URI: it has no address (ca=) and no cluster name (cn=)");
    }

    /// <summary>Lists the <c>ca</c> values without validating them. The list is empty if the text is not a Doozer URI.</summary>
    internal static IReadOnlyList<string> ListAddresses(string text) => !text.StartsWith(Prefix, StringComparison.Ordinal) ? []
        : [.. Parameters(text).Where(parameter => parameter is ("ca", not null))
            .Select(parameter => Uri.UnescapeDataString(parameter.Value!))];

    /// <summary>Rewrites several addresses in one <c>ca</c> value as one parameter each, for an error message.</summary>
    internal static string SplitList(string value) =>
        string.Join('&', value.Split(',', ';').Select(address => $"ca={address.Replace("ca=", "", StringComparison.Ordinal)}"));

    /// <summary>Shortens a URI for an error message. In a mistyped one, any parameter may be the password.</summary>
    internal static string WithoutQuery(string text)
    {
        if (IdentitySettings.ResemblesCredential(text))
        {
            return "***";
        }

        int query = text.AsSpan().IndexOfAny('?', '=');
        string start = query < 0 || query == text.Length - 1 ? text : $"{text[..(query + 1)]}...";
        int userInfo = start.LastIndexOf('@');
        return userInfo < 0 ? start : $"...{start[userInfo..]}";
    }

    /// <summary>Masks the user info of a <c>ca</c> value, and a password that a wrong separator made a part of it.</summary>
    internal static string WithoutPassword(string value)
    {
        int password = value.IndexOf("sk=", StringComparison.OrdinalIgnoreCase);
        string shown = password < 0 ? value : $"{value[..password]}sk=***";
        int userInfo = shown.LastIndexOf('@');
        return userInfo < 0 ? shown : $"***{shown[userInfo..]}";
    }

    /// <summary>Lists the addresses. The generated method would print the password.</summary>
    public override string ToString() => string.Join(", ", Addresses);

    [GeneratedRegex("(?<=[?&;, ][sS][kK]=).+")]
    private static partial Regex MisplacedPassword();

    private static IEnumerable<(string Name, string? Value)> Parameters(string text) => text[Prefix.Length..]
        .Split('&', StringSplitOptions.RemoveEmptyEntries).Select(parameter => parameter.Split('=', 2))
        .Select(parts => (parts[0], parts.ElementAtOrDefault(1)));

    private static ServerAddress ParseAddress(string value)
    {
        string shown = WithoutPassword(value);
        bool isList = value.AsSpan().ContainsAny(',', ';');
        if (!isList && ServerAddress.TryParse(value, out ServerAddress address))
        {
            // Without a port, a wrong separator makes the password a part of the host, which the status prints.
            return new ServerAddress(WithoutPassword(address.Host), address.Port);
        }

        if (shown != value)
        {
            throw new FormatException($"bad URI: ca=\"{shown}\" is not an address; separate the parameters with &");
        }

        throw new FormatException(isList
            ? $"bad URI: ca=\"{value}\" is more than one address; write ca= before each: {SplitList(value)}"
            : $"bad URI: ca=\"{value}\" is not an address; write ca=host or ca=host:port");
    }

    // The message omits the text because it may contain part of the secret key.
    private static string Decode(string text)
    {
        for (int index = text.IndexOf('%', StringComparison.Ordinal); index >= 0; index = text.IndexOf('%', index + 1))
        {
            if (index + 2 >= text.Length || !char.IsAsciiHexDigit(text[index + 1]) || !char.IsAsciiHexDigit(text[index + 2]))
            {
                throw new FormatException("bad URI: a '%' must be followed by two hexadecimal digits");
            }
        }

        return Uri.UnescapeDataString(text.Replace('+', ' '));
    }
}
