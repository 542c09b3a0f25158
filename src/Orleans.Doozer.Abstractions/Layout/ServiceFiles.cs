namespace Orleans.Doozer;

/// <summary>Where processes write their addresses: one file each below <c>/service/NAME</c>, bound to the lease of its process.</summary>
internal static class ServiceFiles
{
    public const string Root = "/service";

    public static string DirectoryOf(string service) => DoozerPath.Combine(Root, DoozerPath.Escape(service));

    /// <summary>The service that a file is about.</summary>
    public static string NameOf(string path) => DoozerPath.Unescape(path.Split('/')[2]);
}
