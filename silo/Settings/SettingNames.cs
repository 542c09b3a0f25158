using System.Text.RegularExpressions;
using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>How settings are written: SecretFile, secret_file and SECRET-FILE are one name.</summary>
internal static partial class SettingNames
{
    public const string Prefix = "DOOZER_";

    // 'doozer' reads the first four, and gives the others to the commands that it runs: doozerd may be one of them.
    private static readonly string[] OfTheCommandLine =
        ["URI", "TOKEN", "TOKEN_FILE", "COMPLETE_LINE", "LOCK_FILE", "LOCK_TOKEN", "JOB_DUE", "JOB_COUNT", "JOB_ATTEMPT"];
    private static readonly Dictionary<string, Setting> Known = Enum.GetValues<Setting>().ToDictionary(setting => Spelling.Squeeze($"{setting}"), StringComparer.Ordinal);

    /// <summary>The setting of a name; null when there is none.</summary>
    public static Setting? Find(string name) => Known.TryGetValue(Spelling.Squeeze(name), out var setting) ? setting : null;

    /// <summary>The variable of a setting.</summary>
    public static string Variable(this Setting setting) => Prefix + WordBegins().Replace($"{setting}", "_").ToUpperInvariant();

    public static bool IsSecret(this Setting setting) => setting is Setting.Secret or Setting.Rwsecret or Setting.Rosecret;

    /// <summary>Whether it is true or false.</summary>
    public static bool IsSwitch(this Setting setting) => setting is Setting.Memory or Setting.WebRemote or Setting.Insecure;

    /// <summary>Whether a variable is there for another program, or because Kubernetes tells every container where the services are: a service called "doozer",
    /// or "doozer-web", gives a dozen.</summary>
    /// <param name="name">The variable, without its prefix.</param>
    /// <param name="value">Its value.</param>
    public static bool IsForOthers(string name, string value) =>
        OfTheCommandLine.Contains(name, StringComparer.Ordinal) || name.StartsWith("TEST_", StringComparison.Ordinal)
        || OfAService().IsMatch(name) || (name.EndsWith("PORT", StringComparison.Ordinal) && IsPortOfAService(value));

    public static bool IsPortOfAService(string value) => AddressOfAService().IsMatch(value);

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])")]
    private static partial Regex WordBegins();

    [GeneratedRegex("(^|_)(SERVICE_HOST|SERVICE_PORT(_.+)?|PORT_[0-9]+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?)$")]
    private static partial Regex OfAService();

    [GeneratedRegex("^(tcp|udp|sctp)://")]
    private static partial Regex AddressOfAService();
}
