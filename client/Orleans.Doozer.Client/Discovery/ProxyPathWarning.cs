using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Warns once about each announced path in a YARP proxy, whose resolver copies only the scheme, host and port.</summary>
internal sealed partial class ProxyPathWarning(IServiceProviderIsService? registered, ILogger logger)
{
    // The type is loaded by name, so that this package does not depend on YARP.
    private const string ResolverInterface = "Yarp.ReverseProxy.ServiceDiscovery.IDestinationResolver, Yarp.ReverseProxy";

    // Instances could announce a new path at each start. Further paths are not reported.
    private const int MaxWarnings = 100;

    private readonly bool _isProxy = Type.GetType(ResolverInterface) is { } resolver && registered?.IsService(resolver) == true;
    private readonly Lock _lock = new();
    private readonly HashSet<(string Service, string Path)> _reported = [];

    /// <summary>Checks an address that this process has resolved.</summary>
    public void Check(string service, Uri address)
    {
        if (_isProxy && address.AbsolutePath.Length > 1 && TryAdd(service, address.AbsolutePath))
        {
            LogPathIsDropped(logger, service, address.AbsolutePath);
        }
    }

    private bool TryAdd(string service, string path)
    {
        lock (_lock)
        {
            return _reported.Count < MaxWarnings && _reported.Add((service, path));
        }
    }

    [LoggerMessage(4, LogLevel.Warning,
        "YARP ignores the path in an address of the service '{Service}'. If this proxy forwards to that service, its "
        + "destination's Address must end with {Path}.")]
    private static partial void LogPathIsDropped(ILogger logger, string service, string path);
}
