using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>Reads the settings of the web UI.</summary>
internal static class WebCommandLine
{
    private const string Off = "false";
    private const int DefaultPort = 8000;
    private static readonly string[] SwitchValues = [Off, "true", "off", "no", "none"];

    /// <summary>Reads the web UI's settings, or null if it is disabled.</summary>
    /// <param name="nodeName">The host of <c>-l</c>, which the web UI also accepts as a host name.</param>
    /// <exception cref="SettingsException">A setting is invalid.</exception>
    public static WebSettings? Read(GivenSettings settings, string nodeName)
    {
        var given = settings.Text(Setting.Web);
        if (Off.Equals(given, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        var name = HostAddress.Parse("-w", settings.TextOrDefault(Setting.Web), DefaultPort);
        try
        {
            return new WebSettings(
                name, AddressCommandLine.Resolve("-w", name), given is null, settings.Flag(Setting.WebRemote),
                [nodeName, name.Host, .. ReadHosts(settings)]);
        }
        catch (SettingsException exception)
            when (exception.IsTransient && given is not null && Spelling.FindNearest(given, SwitchValues) is not null)
        {
            throw new SettingsException($"-w: write host:port for the web UI or false for none, not '{given}'");
        }
    }

    private static IReadOnlyList<string> ReadHosts(GivenSettings settings)
    {
        var hosts = settings.GetList(Setting.WebHost) ?? [];
        return hosts.FirstOrDefault(host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } bad
            ? throw new SettingsException($"--web-host: '{bad}' is not a host name; write it without http:// and without a port")
            : hosts;
    }
}
