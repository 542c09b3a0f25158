using System.Net;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Clustering;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Hosting;

/// <summary>The keys of the configuration section <c>Orleans:Clustering</c> with <c>ProviderType</c> <c>Doozer</c>.</summary>
internal sealed class ClusteringSection(IConfigurationSection section)
{
    private readonly ProviderSection _reader = ProviderSection.Open(
        section, "Listen", "Advertise", "Attach", "Data", "InMemory", "Secret", "SecretFile", "ClusterName", "Acceptors");

    /// <summary>Gets the directory for the node's identity and votes, or null if <c>InMemory</c> is set.</summary>
    public string? Data => (_reader.ReadVerbatim("Data"), _reader.ReadFlag("InMemory")) switch
    {
        ({ Length: > 0 }, true) => throw CreateError("Data and InMemory are mutually exclusive: set only one."),
        ({ Length: > 0 } data, _) => SettingText.ChooseDirectory(SettingText.Unquote(data), data, Directory.Exists),
        (_, true) => null,
        _ => throw CreateError(
            "Data is not set: name the directory in which the silo keeps its identity and its votes, or set InMemory to true."),
    };

    public string? ClusterName => _reader.ReadVerbatim("ClusterName");

    public string? Advertise => _reader.Read("Advertise");

    public int? Acceptors => _reader.ReadNumber("Acceptors");

    /// <summary>Reads the credentials from <c>Secret</c> or <c>SecretFile</c>. Returns null if neither is set.</summary>
    public ClusterIdentity? ReadIdentity()
    {
        try
        {
            var secret = _reader.ReadVerbatim("Secret");
            return new IdentitySettings { Secret = secret, SecretFile = _reader.Read("SecretFile") }.Open();
        }
        catch (FormatException exception)
        {
            throw CreateError(exception.Message);
        }
    }

    /// <summary>Reads the listen endpoint of this silo's register node.</summary>
    public IPEndPoint ReadListen()
    {
        var text = _reader.Read("Listen") ?? throw CreateError(
            "Listen is not set: the membership register needs an address of its own, for example 10.0.0.1:23046.");
        if (!RegisterAddress.TryParse(text, out var host, out var port))
        {
            throw CreateError($"Listen '{text}' is not an address: write host:port.");
        }

        return IPAddress.TryParse(host, out var address)
            ? new IPEndPoint(address, port)
            : throw CreateError($"Listen '{text}' must be an IP address and a port; set Advertise to the name that others know it by.");
    }

    /// <summary>
    /// Reads the register addresses from <c>Attach</c> (a list or a comma-separated string) and <c>ConnectionString</c>.
    /// </summary>
    public IReadOnlyList<string> ReadAddresses()
    {
        var attach = section.GetSection("Attach");
        var list = new ListSetting(attach);
        var addresses = attach.GetChildren().Any() ? list.Array : list.Text;
        if (list.HasEmptyArrayItem || (addresses.Count == 0 && attach.Value.AsSpan().ContainsAny("\"';")))
        {
            // A silo with an incomplete list could create a cluster of its own.
            throw CreateError("Attach has an empty item: write host:port, or remove it.");
        }

        foreach (var address in addresses.Where(address => !RegisterAddress.TryParse(address, out _, out _)))
        {
            throw CreateError($"Attach '{DoozerUri.WithoutQuery(address)}' is not an address: write host:port.");
        }

        if (_reader.Read(ProviderSection.ConnectionString) is { } uri)
        {
            try
            {
                addresses.AddRange(RegisterAddress.ParseUri(uri));
            }
            catch (FormatException exception)
            {
                throw CreateError($"ConnectionString {exception.Message}");
            }
        }

        return [.. addresses.Distinct(StringComparer.Ordinal)];
    }

    /// <summary>
    /// Reads the connection string of a doozerd cluster, named by <c>ServiceKey</c> (which Aspire sets) or <c>ConnectionName</c>.
    /// Returns null if neither is set.
    /// </summary>
    public string? ReadConnectionString(IConfiguration configuration) => _reader.ReadNamedCluster(configuration);

    public Orleans.Runtime.OrleansConfigurationException CreateError(string message) => _reader.CreateError(message);
}
