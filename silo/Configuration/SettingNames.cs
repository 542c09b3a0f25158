using System.Text.RegularExpressions;
using Orleans.Doozer.Operations.Console;

namespace Doozer.Silo;

/// <summary>The spelling of settings. SecretFile, secret_file and SECRET-FILE are the same name.</summary>
internal static partial class SettingNames
{
    public const string Prefix = "DOOZER_";

    // 'doozer' reads the first six, and passes the others to the commands that it runs, which may include doozerd.
    private static readonly string[] CliVariables =
    [
        "URI", "TOKEN", "TOKEN_FILE", "ENCRYPTION_KEY", "ENCRYPTION_KEY_FILE", "COMPLETE_LINE",
        "LOCK_FILE", "LOCK_TOKEN", "JOB_DUE", "JOB_COUNT", "JOB_ATTEMPT",
    ];
    private static readonly Dictionary<string, Setting> Known =
        Enum.GetValues<Setting>().ToDictionary(setting => Spelling.Normalize($"{setting}"), StringComparer.Ordinal);

    // A node could lose or expose data without these. Users also guess the last two names.
    private static readonly string[] VitalNames =
    [
        nameof(Setting.Attach), nameof(Setting.BootUri), nameof(Setting.Data), nameof(Setting.Secret), nameof(Setting.SecretFile),
        nameof(Setting.Rwsecret), nameof(Setting.Rosecret), nameof(Setting.Tlsca), nameof(Setting.Tlscert),
        nameof(Setting.Tlskey), nameof(Setting.Tlsname), "Peers", "Password",
    ];

    /// <summary>Finds the setting with a name, or null.</summary>
    public static Setting? Find(string name) => Known.TryGetValue(Spelling.Normalize(name), out var setting) ? setting : null;

    /// <summary>Gets the name of a setting's environment variable.</summary>
    public static string Variable(this Setting setting) => Prefix + WordBoundary().Replace($"{setting}", "_").ToUpperInvariant();

    public static bool IsSecret(this Setting setting) => setting is Setting.Secret or Setting.Rwsecret or Setting.Rosecret;

    /// <summary>Determines whether a setting is Boolean.</summary>
    public static bool IsSwitch(this Setting setting) =>
        setting is Setting.Memory or Setting.Temporary or Setting.WebRemote or Setting.Insecure or Setting.DynamicPorts
            or Setting.ReplaceDamaged;

    /// <summary>Determines whether a name has Doozer's prefix, and resembles a credential, the peers or the directory.</summary>
    public static bool IsVital(string name) => SimilarNames.FindAfterOwnPrefix(name, VitalNames) is not null;

    /// <summary>Determines whether a variable is meant for another program or is a Kubernetes service variable.</summary>
    /// <param name="name">The variable's name, without its prefix.</param>
    public static bool IsForeign(string name, string value) =>
        CliVariables.Contains(name, StringComparer.Ordinal) || name.StartsWith("TEST_", StringComparison.Ordinal)
        || SimilarNames.IsServiceVariable(name, value);

    [GeneratedRegex("(?<=[a-z])(?=[A-Z])")]
    private static partial Regex WordBoundary();
}
