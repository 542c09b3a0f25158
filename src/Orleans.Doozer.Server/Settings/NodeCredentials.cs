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

    /// <summary>
    /// Determines whether doozerd closes its Orleans gateway, which cannot check the passwords that are its only credentials.
    /// </summary>
    public static bool ClosesGateway(NodeSettings node) =>
        node is { Protection: null, HasReadWriteSecret: true, AcceptsInsecure: false, Identity: not { AsksOthers: true } };

    /// <summary>Describes why a node must not start with its credentials, or returns null if it may.</summary>
    public static string? FindRefusal(NodeSettings node)
    {
        if (node.AcceptsInsecure || FindGap(node) is not { } gap)
        {
            return null;
        }

        var optOut = node.Protection is null ? "pass --insecure" : "set DoozerEndpointOptions.Insecure";
        return $"{gap}. If all clients that can reach that port are trusted, {optOut}";
    }

    /// <summary>Describes a port that needs no credentials although the node has some, or returns null.</summary>
    public static string? FindGap(NodeSettings node)
    {
        if (node is { Listen: null, Web: null })
        {
            return null;
        }

        var hasIdentity = node.Identity is { AsksOthers: true };
        var hasPassword = node.HasReadWriteSecret || node.HasReadOnlySecret;
        var usesTls = node.Protection is { UsesTls: true };

        // In doozerd, all ports have one identity.
        var hasOrleansIdentity = (node.Protection is null ? node.Identity : node.OrleansIdentity) is { AsksOthers: true };
        if (!hasOrleansIdentity && !usesTls)
        {
            return hasIdentity || hasPassword ? FindOrleansGap(node) : null;
        }

        if (!hasOrleansIdentity && node.Protection is { HasRegister: true })
        {
            return $"the membership register of {node.Name} admits clients without authentication; instead of UseTls, "
                + node.SecurityRemedy;
        }

        // Any password closes the web UI. The client port grants the rights of each password that is not set.
        var isClientPortOpen = node.Listen is not null && !(node.HasReadWriteSecret && node.HasReadOnlySecret);
        if (!hasIdentity && (isClientPortOpen || !hasPassword))
        {
            return $"the endpoints of {node.Name} admit clients without authentication, unlike its Orleans ports; "
                + "give Identity a secret in AddDoozerEndpoints";
        }

        return null;
    }

    private static string? FindOrleansGap(NodeSettings node)
    {
        if (ClosesGateway(node))
        {
            return null;
        }

        if (node is { Protection: null, HasReadWriteSecret: false })
        {
            return $"{node.Name} lets clients without credentials read and change everything, because DOOZER_ROSECRET alone "
                + $"protects only the web UI; add DOOZER_RWSECRET, or {node.SecurityRemedy}";
        }

        return $"the Orleans ports of {node.Name} admit clients without authentication, which can read and change "
            + $"everything, although other ports have credentials; {node.SecurityRemedy}";
    }

    private static string? Unquote(string? text) => text is null ? null : SettingText.Unquote(text);
}
