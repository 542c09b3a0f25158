using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Orleans.Configuration;

namespace Orleans.Doozer;

/// <summary>Checks the primary silo of development clustering, whose table exists only in that silo's memory.</summary>
internal static class DevelopmentSilo
{
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);

    /// <summary>Returns the primary silo's endpoint, or null if the side has a real membership table.</summary>
    public static IPEndPoint? Find(IServiceProvider services)
    {
        var primary = services.GetRequiredService<IOptions<DevelopmentClusterMembershipOptions>>().Value.PrimarySiloEndpoint;

        // A later call may have replaced the table. Orleans' runtime has no other table than that for development.
        if (primary is null || services.GetRequiredService<IMembershipTable>().GetType().Assembly != typeof(Silo).Assembly)
        {
            return null;
        }

        return primary;
    }

    /// <summary>Describes the silo. Only a refused connection shows that it has stopped.</summary>
    public static async Task<ListedSilo> ProbeAsync(IPEndPoint primary, CancellationToken cancellationToken)
    {
        var silo = new ListedSilo($"{primary}", $"{primary.Address}", SiloStatus.Active, Heartbeat: 0, MayRun: true);
        using var client = new TcpClient();
        try
        {
            await client.ConnectAsync(primary, cancellationToken).AsTask().WaitAsync(ConnectTimeout, cancellationToken)
                .ConfigureAwait(false);
            return silo;
        }
        catch (SocketException exception) when (exception.SocketErrorCode == SocketError.ConnectionRefused)
        {
            return silo with { Status = SiloStatus.Dead, MayRun = false };
        }
    }
}
