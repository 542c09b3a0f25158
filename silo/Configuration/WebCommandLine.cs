using System.CommandLine;
using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>The options of the web UI.</summary>
internal static class WebCommandLine
{
    private const string Off = "false";
    private const string Default = "127.0.0.1:8000";
    private const int DefaultPort = 8000;
    private static readonly string[] SwitchValues = [Off, "true", "off", "no", "none"];

    public static readonly Option<string> Web = new("-w", "--web")
    {
        Description = "Address of the web UI and HTTP API; false disables them. [DOOZER_WEB, default 127.0.0.1:8000]",
        HelpName = "host:port|false",
    };

    public static readonly Option<bool> Remote = new("--web-remote")
    {
        Description = "Let other machines read the web UI without signing in. By default only this machine may. "
            + "If the node has any credentials, all users must sign in. [DOOZER_WEB_REMOTE]",
    };

    public static readonly Option<string[]> Host = new("--web-host")
    {
        Description = "Another host name under which browsers may open the web UI; may be repeated. "
            + "IP addresses, localhost and the machine's name always work. [DOOZER_WEB_HOST, separated by commas]",
        HelpName = "name",
    };

    /// <summary>Reads the web UI's settings, or null if it is disabled.</summary>
    /// <param name="nodeName">The host of <c>-l</c>, which the web UI also accepts as a host name.</param>
    /// <exception cref="SettingsException">A setting is invalid.</exception>
    public static WebSettings? Read(GivenSettings settings, string nodeName)
    {
        var given = settings.Text(Web, Setting.Web);
        if (Off.Equals(given, StringComparison.OrdinalIgnoreCase))
        {
            return null;
        }

        var name = HostAddress.Parse("-w", given ?? Default, DefaultPort);
        try
        {
            return new WebSettings(
                name, AddressCommandLine.Resolve("-w", name), given is null, settings.Flag(Remote, Setting.WebRemote),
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
        var hosts = settings.GetList(Host, Setting.WebHost) ?? [];
        return hosts.FirstOrDefault(host => Uri.CheckHostName(host) == UriHostNameType.Unknown) is { } bad
            ? throw new SettingsException($"--web-host: '{bad}' is not a host name; write it without http:// and without a port")
            : hosts;
    }
}
