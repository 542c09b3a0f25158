using System.Net;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Server;

/// <summary>The rules on the credentials of doozerd and of embedded silos.</summary>
internal static class NodeCredentials
{
    /// <summary>Selects a node's credentials from those of its environment. A token belongs to a client.</summary>
    public static IdentitySettings Select(IdentitySettings environment) => new()
    {
        Secret = environment.Secret,
        SecretFile = Unquote(environment.SecretFile),
        Authority = Unquote(environment.Authority),
        Certificate = Unquote(environment.Certificate),
        Key = Unquote(environment.Key),
        Name = Unquote(environment.Name),
    };

    /// <summary>Determines whether a node would require certificates without presenting one.</summary>
    public static bool LacksCertificate(IdentitySettings settings) => settings is { Authority: not null, Certificate: null };

    /// <summary>Determines whether other machines could connect without authentication.</summary>
    public static bool IsExposed(ClusterIdentity? identity, IPAddress listen) =>
        identity is not { AsksOthers: true } && !IPAddress.IsLoopback(listen);

    private static string? Unquote(string? text) => text is null ? null : SettingText.Unquote(text);
}
