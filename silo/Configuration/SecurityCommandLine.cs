using System.CommandLine;
using System.Net;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Silo;

/// <summary>The options for authentication and TLS.</summary>
internal static class SecurityCommandLine
{
    private static readonly Option<string> TlsCertificate = new("--tlscert", "-tlscert")
    {
        Description = "This node's certificate, a PEM file; needs --tlskey. "
            + "Without --tlsca only Doozer clients and the web UI use it. [DOOZER_TLSCERT]",
        HelpName = "file",
    };

    private static readonly Option<string> TlsKey = new("--tlskey", "-tlskey")
    {
        Description = "PEM key for --tlscert. [DOOZER_TLSKEY]",
        HelpName = "file",
    };

    private static readonly Option<string> TlsCa = new("--tlsca")
    {
        Description = "PEM certificate of a CA, for mTLS. Only nodes and clients with a certificate from it may connect, "
            + "to any port. An alternative to DOOZER_SECRET. [DOOZER_TLSCA]",
        HelpName = "file",
    };

    private static readonly Option<string> TlsName = new("--tlsname")
    {
        Description = "A name that peer and client certificates must carry, if the CA also issues other certificates. "
            + "[DOOZER_TLSNAME]",
        HelpName = "name",
    };

    private static readonly Option<string> SecretFile = new("--secret-file")
    {
        Description = "A file with the cluster's secret, instead of DOOZER_SECRET. "
            + "It is reloaded when it changes. [DOOZER_SECRET_FILE]",
        HelpName = "file",
    };

    private static readonly Option<bool> Insecure = new("--insecure")
    {
        Description = "Accept remote connections without authentication, or credentials that protect only some ports. "
            + "Anyone who can reach the ports has full access. [DOOZER_INSECURE]",
    };

    public static IReadOnlyList<Option> All { get; } = [SecretFile, Insecure, TlsCertificate, TlsKey, TlsCa, TlsName];

    /// <summary>Reads the node's identity, or null if neither a secret nor a certificate is configured.</summary>
    /// <exception cref="SettingsException">The settings conflict, or a file cannot be read.</exception>
    public static ClusterIdentity? ReadIdentity(GivenSettings given)
    {
        var settings = new IdentitySettings
        {
            Secret = given.Text(Setting.Secret) is { Length: > 0 } secret ? secret : null,
            SecretFile = given.Text(SecretFile, Setting.SecretFile),
            Authority = given.Text(TlsCa, Setting.Tlsca),
            Certificate = given.Text(TlsCertificate, Setting.Tlscert),
            Key = given.Text(TlsKey, Setting.Tlskey),
            Name = given.Text(TlsName, Setting.Tlsname),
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
    private static string UseGivenNames(GivenSettings given, string message)
    {
        (Option<string> Option, Setting Setting)[] names =
        [
            (SecretFile, Setting.SecretFile), (TlsCa, Setting.Tlsca), (TlsCertificate, Setting.Tlscert),
            (TlsKey, Setting.Tlskey), (TlsName, Setting.Tlsname),
        ];
        return names.Aggregate(message, (text, name) =>
            text.Replace(name.Setting.Variable(), given.NameOf(name.Option, name.Setting), StringComparison.Ordinal));
    }

    public static bool AcceptsInsecure(GivenSettings given) => given.Flag(Insecure, Setting.Insecure);

    /// <summary>Returns the identity, after checking that it or --insecure covers connections from other machines.</summary>
    /// <exception cref="SettingsException">Neither does.</exception>
    public static ClusterIdentity? RequireProtection(
        GivenSettings given, ClusterIdentity? identity, ServerAddress name, IPEndPoint listen)
    {
        if (!NodeCredentials.IsExposed(identity, listen.Address) || AcceptsInsecure(given))
        {
            return identity;
        }

        throw new SettingsException(
            $"-l {name} lets other machines connect, without authentication: set DOOZER_SECRET on all nodes and clients "
            + "('doozer secret' generates one), or pass --insecure on a trusted network");
    }
}
