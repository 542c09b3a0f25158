using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer.Streaming;

/// <summary>Reads the configuration section <c>Orleans:Streaming:NAME</c> with the <c>ProviderType</c> <c>Doozer</c>.</summary>
internal sealed class StreamSection
{
    private const string ServiceKey = "ServiceKey";
    private const string ConnectionName = "ConnectionName";
    private const string ConnectionString = "ConnectionString";
    private const string Store = nameof(DoozerStreamOptions.Store);
    private const string MaxAttempts = nameof(DoozerStreamOptions.MaxAttempts);
    private const string Encrypt = nameof(DoozerStreamOptions.Encrypt);
    private static readonly string[] Keys =
        ["ProviderType", ServiceKey, ConnectionName, ConnectionString, Store, MaxAttempts, Encrypt];

    private readonly IConfigurationSection _section;
    private readonly int? _maxAttempts;
    private readonly bool? _encrypt;

    public StreamSection(IConfigurationSection section, IConfiguration configuration)
    {
        _section = section;
        RejectUnknownKeys();
        _maxAttempts = ReadMaxAttempts();
        _encrypt = ReadEncrypt();
        Cluster = ReadCluster(configuration);
    }

    /// <summary>Gets the cluster's URI, or null for the cluster of the application's client.</summary>
    public string? Cluster { get; }

    public void Apply(DoozerStreamOptions options)
    {
        options.Store = Read(Store) ?? options.Store;
        options.MaxAttempts = _maxAttempts ?? options.MaxAttempts;
        options.Encrypt = _encrypt ?? options.Encrypt;
    }

    // An empty value is accepted, because a later configuration source cannot remove the key of another provider type.
    private void RejectUnknownKeys()
    {
        foreach (var setting in _section.GetChildren())
        {
            var hasValue = setting.AsEnumerable().Any(static pair => !string.IsNullOrEmpty(pair.Value));
            if (hasValue && !Keys.Contains(setting.Key, StringComparer.OrdinalIgnoreCase))
            {
                throw CreateError(
                    $"Doozer streams have no setting {setting.Key}. Remove it; the settings are {string.Join(", ", Keys)}.");
            }
        }
    }

    private int? ReadMaxAttempts()
    {
        if (Read(MaxAttempts) is not { } text)
        {
            return null;
        }

        if (!int.TryParse(text, CultureInfo.InvariantCulture, out var attempts))
        {
            throw CreateError($"{MaxAttempts} '{text}' is not a number. Write a whole number, such as 5.");
        }

        return attempts;
    }

    private bool? ReadEncrypt()
    {
        if (Read(Encrypt) is not { } text)
        {
            return null;
        }

        if (!bool.TryParse(text, out var encrypt))
        {
            throw CreateError($"{Encrypt} is neither true nor false. Write one of them, or remove the setting.");
        }

        return encrypt;
    }

    // Aspire sets ServiceKey. The errors quote no value, because a misplaced URI may contain a token.
    private string? ReadCluster(IConfiguration configuration)
    {
        if ((Read(ServiceKey) ?? Read(ConnectionName)) is { } name)
        {
            return NullIfEmpty(configuration.GetConnectionString(name)) ?? throw CreateError(
                $"the connection string that {ServiceKey} or {ConnectionName} names does not exist. Add it to ConnectionStrings, "
                + "with a URI such as doozer:?ca=host:8046.");
        }

        if (Read(ConnectionString) is { } uri)
        {
            return uri;
        }

        // An empty setting is usually an unset variable of a deployment, which must not send the events to another cluster.
        if ((_section[ServiceKey] ?? _section[ConnectionName] ?? _section[ConnectionString]) is not null)
        {
            throw CreateError(
                $"no cluster is configured. Set {ConnectionName} to the name of its connection string, or {ConnectionString} to "
                + "a URI such as doozer:?ca=host:8046. For an embedded store, remove the empty setting.");
        }

        return null;
    }

    private static string? NullIfEmpty(string? text) => string.IsNullOrEmpty(text) ? null : text;

    private string? Read(string key) => NullIfEmpty(_section[key]);

    private OrleansConfigurationException CreateError(string message) => new($"{_section.Path}: {message}");
}
