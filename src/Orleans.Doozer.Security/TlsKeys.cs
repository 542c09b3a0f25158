using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;

namespace Orleans.Doozer.Security;

/// <summary>
/// Makes private keys usable for TLS. Windows and macOS accept only keys that were imported into a key store on disk.
/// </summary>
internal static class TlsKeys
{
    // Disposing or finalizing a certificate deletes its key file, but finalizers do not run at exit.
    private static readonly ConditionalWeakTable<X509Certificate2, object?> Imported = [];

    static TlsKeys()
    {
        if (!OperatingSystem.IsLinux())
        {
            AppDomain.CurrentDomain.ProcessExit += static (_, _) =>
            {
                foreach (var (certificate, _) in Imported)
                {
                    certificate.Dispose();
                }
            };
        }
    }

    /// <summary>Returns a copy of a certificate whose key TLS can use.</summary>
    /// <exception cref="CryptographicException">No key store accepts the key.</exception>
    /// <remarks>OpenSSL accepts a key in memory. That avoids the slow key derivations of PKCS #12 in each command.</remarks>
    public static X509Certificate2 Prepare(X509Certificate2 certificate) =>
        OperatingSystem.IsLinux() ? new(certificate) : Import(certificate);

    /// <summary>Returns a copy of a certificate whose key is in the system's key store.</summary>
    internal static X509Certificate2 Import(X509Certificate2 certificate)
    {
        var imported = Load(certificate.Export(X509ContentType.Pfx));
        Imported.Add(imported, null);
        return imported;
    }

    private static X509Certificate2 Load(byte[] pfx)
    {
        try
        {
            return X509CertificateLoader.LoadPkcs12(pfx, null);
        }
        catch (CryptographicException) when (OperatingSystem.IsWindows())
        {
            // IIS and Azure App Service may run without a user profile, which holds the default key store.
            return LoadIntoMachineStore(pfx);
        }
    }

    private static X509Certificate2 LoadIntoMachineStore(byte[] pfx)
    {
        try
        {
            return X509CertificateLoader.LoadPkcs12(pfx, null, X509KeyStorageFlags.MachineKeySet);
        }
        catch (CryptographicException exception)
        {
            throw new CryptographicException(
                $"cannot import the TLS key into the user's or the machine's key store: {exception.Message} "
                + "Enable 'Load User Profile' for the IIS application pool, "
                + "or set WEBSITE_LOAD_USER_PROFILE=1 in Azure App Service.",
                exception);
        }
    }
}
