using System.Globalization;
using Microsoft.Extensions.Configuration;

namespace Orleans.Doozer;

/// <summary>Reads the configuration section of an Orleans provider whose <c>ProviderType</c> is <c>Doozer</c>.</summary>
/// <remarks>
/// An empty flag, number or connection is an error. It is usually an unset variable of a deployment, which must not turn
/// encryption off, or send the data to another cluster.
/// </remarks>
internal sealed class ProviderSection(IConfigurationSection section)
{
    public const string ConnectionString = "ConnectionString";

    private const string ServiceKey = "ServiceKey";
    private const string ConnectionName = "ConnectionName";

    // Orleans selects the provider by the first key, and Aspire sets the second.
    private static readonly string[] SharedKeys = ["ProviderType", ServiceKey, ConnectionName, ConnectionString];

    /// <summary>Opens a section that may have the given keys, and those of every provider.</summary>
    /// <exception cref="OrleansConfigurationException">Another key has a value.</exception>
    public static ProviderSection Open(IConfigurationSection section, params string[] ownKeys)
    {
        string[] keys = [.. SharedKeys, .. ownKeys];
        var opened = new ProviderSection(section);
        opened.RejectUnknownKeys(keys, StringComparer.OrdinalIgnoreCase.Equals);
        return opened;
    }

    /// <summary>Rejects an unknown key, unless it is empty: a later source cannot remove the key of another provider.</summary>
    public void RejectUnknownKeys(string[] keys, Func<string, string, bool> isSame)
    {
        foreach (var setting in section.GetChildren().Where(HasValue))
        {
            if (!Array.Exists(keys, key => isSame(key, setting.Key)))
            {
                throw CreateError($"Doozer has no setting {setting.Key} here. Correct or remove it; the settings are "
                    + $"{string.Join(", ", keys)}.");
            }
        }
    }

    /// <summary>Reads a value as it is written, or returns null if it is not set.</summary>
    public string? ReadVerbatim(string key)
    {
        if (section.GetSection(key).GetChildren().Any(HasValue))
        {
            throw CreateError($"{key} is a list or a section. Write a single value.");
        }

        return section[key];
    }

    /// <summary>Reads a value without its quotes, or returns null if it is not set.</summary>
    public string? Read(string key) => ReadVerbatim(key) is { } text ? SettingText.Unquote(text) : null;

    /// <summary>Reads a name, or returns null if it is empty or not set.</summary>
    public string? ReadName(string key) => Read(key) is { Length: > 0 } name ? name : null;

    public bool? ReadFlag(string key)
    {
        if (Read(key) is not { } text)
        {
            return null;
        }

        if (!bool.TryParse(text, out var flag))
        {
            // The value is not quoted, because it may be a misplaced encryption key.
            throw CreateError($"{key} is neither true nor false. Write one of them, or remove the setting.");
        }

        return flag;
    }

    public int? ReadNumber(string key)
    {
        if (Read(key) is not { } text)
        {
            return null;
        }

        if (!int.TryParse(text, CultureInfo.InvariantCulture, out var number))
        {
            throw CreateError($"{key} '{text}' is not a number. Write a whole number, or remove the setting.");
        }

        return number;
    }

    /// <summary>Reads the connection string that the section names, or returns null if it names none.</summary>
    public string? ReadNamedCluster(IConfiguration configuration)
    {
        var key = ReadName(ServiceKey) is null ? ConnectionName : ServiceKey;
        if (ReadName(key) is not { } name)
        {
            return null;
        }

        if (configuration.GetConnectionString(name) is { Length: > 0 } uri)
        {
            return uri;
        }

        // Anything but a plain name may be a misplaced URI with credentials.
        var shown = name.All(letter => char.IsLetterOrDigit(letter) || letter is '-' or '_' or '.') ? name : "NAME";
        throw CreateError($"there is no connection string '{shown}', which {key} names: set ConnectionStrings:{shown} to some "
            + "nodes of the cluster, as doozer:?ca=host:8046.");
    }

    /// <summary>Reads the cluster's URI from a named connection string, or else from <c>ConnectionString</c>.</summary>
    /// <returns>Null if the section has no such setting, which selects the application's own client.</returns>
    public string? ReadCluster(IConfiguration configuration)
    {
        if ((ReadNamedCluster(configuration) ?? ReadName(ConnectionString)) is { } uri)
        {
            return uri;
        }

        if ((Read(ServiceKey) ?? Read(ConnectionName) ?? Read(ConnectionString)) is not null)
        {
            throw CreateError(
                $"no cluster is configured. Set {ConnectionName} to the name of its connection string, or {ConnectionString} to "
                + "a URI such as doozer:?ca=host:8046. For an embedded store, remove the empty setting.");
        }

        return null;
    }

    public OrleansConfigurationException CreateError(string message) => new($"{section.Path}: {message}");

    private static bool HasValue(IConfigurationSection setting) =>
        setting.AsEnumerable().Any(static entry => !string.IsNullOrEmpty(entry.Value));
}
