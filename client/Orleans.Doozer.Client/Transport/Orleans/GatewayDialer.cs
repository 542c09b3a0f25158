using System.Net;
using System.Reflection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer;

/// <summary>Makes an Orleans client connect to a gateway. No public API does that, so it calls two internal methods.</summary>
internal sealed partial class GatewayDialer(IServiceProvider services, ILogger<GatewayDialer> logger)
{
    private const BindingFlags AnyInstance = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    private readonly Func<List<SiloAddress>>? _listLive = Bind<Func<List<SiloAddress>>>(
        services, Type.GetType("Orleans.Messaging.GatewayManager, Orleans.Core")?.GetMethod("GetLiveGateways", AnyInstance, []));

    private readonly Func<SiloAddress, Task>? _connect = Bind<Func<SiloAddress, Task>>(
        services,
        Type.GetType("Orleans.Runtime.Messaging.ConnectionManager, Orleans.Core")
            ?.GetMethod("GetConnectionAsync", AnyInstance, [typeof(SiloAddress)]));

    private int _hasWarned;

    /// <summary>Connects to a gateway unless Orleans knows that it has stopped, and returns whether that succeeded.</summary>
    public async Task<bool> TryConnectAsync(IPEndPoint gateway)
    {
        if (_listLive is null || _connect is null)
        {
            if (Interlocked.Exchange(ref _hasWarned, 1) == 0)
            {
                LogUnsupported();
            }

            return false;
        }

        if (_listLive().Find(live => IsSame(live.Endpoint, gateway)) is not { } address)
        {
            return false;
        }

        // Orleans logs the cause of a failure.
        var connecting = _connect(address);
        await connecting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return connecting.IsCompletedSuccessfully;
    }

    private static bool IsSame(IPEndPoint one, IPEndPoint other) =>
        one.Port == other.Port && one.Address.MapToIPv6().Equals(other.Address.MapToIPv6());

    private static T? Bind<T>(IServiceProvider services, MethodInfo? method)
        where T : Delegate =>
        method is not null && services.GetService(method.DeclaringType!) is { } target
            ? (T?)Delegate.CreateDelegate(typeof(T), target, method, throwOnBindFailure: false)
            : null;

    [LoggerMessage(1, LogLevel.Warning,
        "A closed gateway connection was not reopened, because Doozer does not support this version of Orleans. Calls may time "
        + "out for a minute. Upgrade Doozer.")]
    private partial void LogUnsupported();
}
