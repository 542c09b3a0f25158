using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>Reads the settings for authentication and TLS.</summary>
internal static class SecurityCommandLine
{
    /// <summary>Reads the node's identity, or null if neither a secret nor a certificate is configured.</summary>
    /// <exception cref="SettingsException">The settings conflict, or a file cannot be read.</exception>
    public static ClusterIdentity? ReadIdentity(GivenSettings given)
    {
        var settings = new IdentitySettings
        {
            Secret = given.Text(Setting.Secret) is { Length: > 0 } secret ? secret : null,
            SecretFile = given.Text(Setting.SecretFile),
            Authority = given.Text(Setting.TlsCa),
            Certificate = given.Text(Setting.TlsCertificate),
            Key = given.Text(Setting.TlsKey),
            Name = given.Text(Setting.TlsName),
        };
        if (NodeCredentials.LacksCertificate(settings))
        {
            throw new SettingsException("--tlsca needs --tlscert and --tlskey: a node must also present a certificate");
        }

        try
        {
            var identity = settings.Open();

            // An expired certificate only causes a daily warning, because it can be replaced while the node runs.
            return identity?.OwnProblem is { } problem && identity.Expires > TimeProvider.System.GetUtcNow()
                ? throw new FormatException(
                    $"the other nodes and clients would refuse this node's certificate (DOOZER_TLSCERT): {problem}")
                : identity;
        }
        catch (FormatException exception)
        {
            throw new SettingsException(UseGivenNames(given, exception.Message));
        }
    }

    /// <summary>Replaces the variable names in a message with the option or setting names that the operator used.</summary>
    private static string UseGivenNames(GivenSettings given, string message) =>
        Setting.Credentials.Where(setting => setting.Option is not null).Aggregate(
            message, (text, setting) => text.Replace(setting.Variable, given.NameOf(setting), StringComparison.Ordinal));
}
