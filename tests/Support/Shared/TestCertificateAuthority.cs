using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Testing;

/// <summary>A test CA that writes certificates to a directory, which is deleted on disposal.</summary>
internal sealed class TestCertificateAuthority : IDisposable
{
    private readonly DirectoryInfo _files = Directory.CreateTempSubdirectory("doozer-authority-");
    private readonly ECDsa _key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
    private readonly X509Certificate2 _certificate;

    /// <summary>Creates a CA.</summary>
    /// <param name="above">The issuing CA; null for a root CA.</param>
    /// <param name="name">The CA's name.</param>
    public TestCertificateAuthority(TestCertificateAuthority? above = null, string name = "authority")
    {
        var request = new CertificateRequest($"CN={name}", _key, HashAlgorithmName.SHA256);
        request.CertificateExtensions.Add(new X509BasicConstraintsExtension(true, false, 0, true));
        var (begin, end) = (DateTimeOffset.UtcNow.AddYears(-2), DateTimeOffset.UtcNow.AddYears(2));
        _certificate = above is null ? request.CreateSelfSigned(begin, end)
            : request.Create(above._certificate, above._certificate.NotBefore, above._certificate.NotAfter, RandomNumberGenerator.GetBytes(8)).CopyWithPrivateKey(_key);
        File.WriteAllText(AuthorityFile, _certificate.ExportCertificatePem());
    }

    private string AuthorityFile => Path.Combine(_files.FullName, "ca.pem");

    /// <summary>Issues a certificate and returns an identity that trusts peers certified by this CA.</summary>
    /// <param name="days">The remaining validity; the certificate may already be expired.</param>
    /// <param name="host">The host name in the certificate.</param>
    /// <param name="wanted">The name required in peer certificates; null for any.</param>
    /// <param name="time">The identity's clock.</param>
    public ClusterIdentity Certify(int days = 90, string host = "node", string? wanted = null, TimeProvider? time = null)
    {
        Write(host, days);
        var files = FilesOf(host);
        return ClusterIdentity.FromCertificates(files.Authority, files.Certificate, files.Key, wanted, time);
    }

    /// <summary>Returns the certificate files of a host.</summary>
    public IdentitySettings FilesOf(string host) => new() { Authority = AuthorityFile, Certificate = Name(host, "pem"), Key = Name(host, "key") };

    /// <summary>Writes a new certificate, replacing the old one. It is also valid for the given IP addresses.</summary>
    public void Write(string host, int days, params string[] addresses)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var request = new CertificateRequest($"CN={host}", key, HashAlgorithmName.SHA256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddDnsName(host);
        Array.ForEach(addresses, address => names.AddIpAddress(IPAddress.Parse(address)));
        request.CertificateExtensions.Add(names.Build());
        var now = DateTimeOffset.UtcNow;
        using var issued = request.Create(_certificate, now.AddYears(-1), now.AddDays(days), RandomNumberGenerator.GetBytes(8));
        File.WriteAllText(Name(host, "key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Name(host, "pem"), issued.ExportCertificatePem());
    }

    public void Dispose()
    {
        _certificate.Dispose();
        _key.Dispose();
        _files.Delete(recursive: true);
    }

    private string Name(string host, string kind) => Path.Combine(_files.FullName, $"{host}.{kind}");
}
