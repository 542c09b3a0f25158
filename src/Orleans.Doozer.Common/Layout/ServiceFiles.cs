namespace Orleans.Doozer;

/// <summary>
/// Defines how service addresses are stored: one file per process below <c>/service/NAME</c>, bound to that process's lease.
/// </summary>
internal static class ServiceFiles
{
    public const string Root = "/service";

    public static string DirectoryOf(string service) => DoozerPath.Combine(Root, DoozerPath.Escape(service));

    /// <summary>Returns the name of the service that a file belongs to.</summary>
    public static string NameOf(string path) => DoozerPath.Unescape(path.Split('/')[2]);
}
