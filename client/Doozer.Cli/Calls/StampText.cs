using System.Globalization;

namespace Doozer.Cli.Calls;

/// <summary>Formats the time and author of a change.</summary>
internal static class StampText
{
    internal const string Help = """
        <time> is the store's time, in UTC. <author> is the name that the client reported, or
        an identity that the node verified: 'token:' and the name of an access token, or
        'web:' and an address for a change in the web UI. An unknown value is a dash.

        """;

    private const string Unknown = "-";

    /// <summary>The author name that this program reports.</summary>
    internal static string CurrentAuthor { get; } = $"{ReadUserName()}@{Environment.MachineName}";

    internal static string Time(long timeMs) => timeMs == 0
        ? Unknown
        : DateTimeOffset.FromUnixTimeMilliseconds(timeMs).ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    internal static string Author(string? author) => string.IsNullOrEmpty(author) ? Unknown : author;

    private static string ReadUserName()
    {
        try
        {
            return Environment.UserName;
        }
        catch (IOException)
        {
            // A minimal container image has no /etc/passwd.
            return "unknown";
        }
    }
}
