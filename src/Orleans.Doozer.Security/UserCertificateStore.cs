using System.Security.Cryptography.X509Certificates;

namespace Orleans.Doozer.Security;

/// <summary>
/// Lets TLS work without a home directory. On Linux, .NET looks for the user's certificate stores whenever it builds a chain, and
/// throws if the user has neither <c>HOME</c> nor a passwd entry. It determines their location only once.
/// </summary>
internal static class UserCertificateStore
{
    private const string Home = "HOME";

    /// <summary>Makes .NET determine the location, and leaves the environment as it was.</summary>
    public static void Locate()
    {
        var home = Environment.GetEnvironmentVariable(Home);
        if (!OperatingSystem.IsLinux() || !string.IsNullOrEmpty(home))
        {
            return;
        }

        var profile =
            Environment.GetFolderPath(Environment.SpecialFolder.UserProfile, Environment.SpecialFolderOption.DoNotVerify);
        Environment.SetEnvironmentVariable(Home, profile.Length > 0 ? profile : "/");
        try
        {
            new X509Store(StoreName.My, StoreLocation.CurrentUser, OpenFlags.ReadOnly).Dispose();
        }
        finally
        {
            Environment.SetEnvironmentVariable(Home, home);
        }
    }
}
