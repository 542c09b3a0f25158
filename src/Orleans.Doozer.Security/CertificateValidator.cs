using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orleans.Doozer.Security;

/// <summary>Validates certificates against a CA. Each rejection states its cause, so that an operator can fix it.</summary>
internal sealed class CertificateValidator
{
    private const string CommonName = "2.5.4.3";
    private const X509ChainStatusFlags UntrustedIssuer =
        X509ChainStatusFlags.PartialChain | X509ChainStatusFlags.UntrustedRoot | X509ChainStatusFlags.NotSignatureValid;
    private readonly X509Certificate2Collection _roots = [];
    private readonly string? _name;

    /// <summary>Loads the CA certificates.</summary>
    /// <param name="authority">The CA certificates in PEM format.</param>
    /// <param name="name">A name that certificates must contain, or null for any.</param>
    /// <exception cref="CryptographicException">The text contains no certificate.</exception>
    public CertificateValidator(string authority, string? name)
    {
        _name = name;
        _roots.ImportFromPem(authority);
        if (_roots.Count == 0)
        {
            throw new CryptographicException("the CA file contains no certificate");
        }
    }

    /// <summary>
    /// Returns why a certificate is rejected, as one clause, or null if it is accepted. <paramref name="intermediates"/> holds the
    /// intermediate certificates that the peer sent.
    /// </summary>
    public string? Validate(X509Certificate2 certificate, X509Certificate2Collection intermediates)
    {
        using var chain = new X509Chain();
        chain.ChainPolicy.TrustMode = X509ChainTrustMode.CustomRootTrust;
        chain.ChainPolicy.CustomTrustStore.AddRange(_roots);
        chain.ChainPolicy.ExtraStore.AddRange(intermediates);
        chain.ChainPolicy.RevocationMode = X509RevocationMode.NoCheck;
        chain.ChainPolicy.DisableCertificateDownloads = true;
        return !chain.Build(certificate) ? Describe(chain)
            : _name is null || HasName(certificate, _name) ? null
            : $"'{NameOf(certificate)}' does not contain the name '{_name}' (DOOZER_TLSNAME); wildcards do not match";
    }

    private string Describe(X509Chain chain)
    {
        var outsideValidity = chain.ChainElements.FirstOrDefault(element => Has(element, X509ChainStatusFlags.NotTimeValid))?.Certificate;
        if (outsideValidity is not null)
        {
            return outsideValidity.NotAfter < chain.ChainPolicy.VerificationTime
                ? $"'{NameOf(outsideValidity)}' expired on {outsideValidity.NotAfter:yyyy-MM-dd}"
                : $"'{NameOf(outsideValidity)}' is not valid before {outsideValidity.NotBefore:yyyy-MM-dd HH:mm}; check the clocks";
        }

        // A self-signed root names only itself as its issuer, so the topmost certificate below it is described.
        var top = chain.ChainElements.Select(static element => element.Certificate)
            .LastOrDefault(static each => each.Subject != each.Issuer) ?? chain.ChainElements[^1].Certificate;
        var issuing = _roots.FirstOrDefault(
            root => root.Subject != root.Issuer && (root.Subject == top.Issuer || root.Thumbprint == top.Thumbprint));
        if (issuing is not null)
        {
            return $"'{NameOf(issuing)}' in DOOZER_TLSCA is not a root CA: '{issuing.Issuer}' issued it; "
                + "put the root certificate there";
        }

        if (!chain.ChainStatus.Any(static status => (status.Status & UntrustedIssuer) != 0))
        {
            return string.Join("; ", chain.ChainStatus.Select(static status => status.StatusInformation.Trim()));
        }

        return _roots.Any(root => root.Subject == top.Issuer)
            ? $"another CA named '{top.Issuer}' issued '{NameOf(top)}', not the one in DOOZER_TLSCA"
            : $"'{top.Issuer}' issued '{NameOf(top)}', and DOOZER_TLSCA has only '{_roots[0].Subject}'; "
                + "append any intermediate certificates to the certificate file";
    }

    /// <summary>
    /// Compares names without expanding wildcards, because a CA issues '*.example.com' to web servers, which must not be
    /// admitted.
    /// </summary>
    private static bool HasName(X509Certificate2 certificate, string name)
    {
        var alternatives = certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().FirstOrDefault();
        List<string> names = [.. alternatives?.EnumerateDnsNames() ?? []];
        if (names.Count == 0)
        {
            names.AddRange(certificate.SubjectName.EnumerateRelativeDistinguishedNames()
                .Where(static part => !part.HasMultipleElements && part.GetSingleElementType().Value == CommonName)
                .Select(static part => part.GetSingleElementValue() ?? ""));
        }

        names.AddRange(alternatives?.EnumerateIPAddresses().Select(static address => address.ToString()) ?? []);
        return names.Contains(name, StringComparer.OrdinalIgnoreCase);
    }

    private static bool Has(X509ChainElement element, X509ChainStatusFlags flags) =>
        element.ChainElementStatus.Any(status => (status.Status & flags) != 0);

    private static string NameOf(X509Certificate2 certificate) =>
        certificate.GetNameInfo(X509NameType.SimpleName, forIssuer: false);
}
