using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;

namespace Doozer.Silo;

/// <summary>Checks that a node's ports are free before anything starts.</summary>
internal static class FreePorts
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>
    /// Checks that an endpoint can be bound. Waits a few seconds for a port that is in use but has no listener, because the
    /// operating system also assigns high ports to short-lived outgoing connections.
    /// </summary>
    /// <exception cref="SettingsException">The endpoint cannot be bound. The message names the setting.</exception>
    public static async Task RequireAsync(
        IPEndPoint endpoint, string setting, TimeProvider time, CancellationToken cancellationToken)
    {
        var started = time.GetTimestamp();
        while (FindProblem(endpoint) is { } problem)
        {
            if (problem != SocketError.AddressAlreadyInUse)
            {
                var reason = new SocketException((int)problem).Message;
                throw new SettingsException($"the address {endpoint} cannot be bound: {reason}; choose another {setting}");
            }

            if (time.GetElapsedTime(started) >= Timeout
                || IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners().Any(other => other.Port == endpoint.Port))
            {
                throw new SettingsException(
                    $"the address {endpoint} is in use; stop the process that uses it, or choose another {setting}");
            }

            await Task.Delay(RetryDelay, time, cancellationToken);
        }
    }

    private static SocketError? FindProblem(IPEndPoint endpoint)
    {
        try
        {
            using var probe = new Socket(endpoint.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            probe.Bind(endpoint);
            return null;
        }
        catch (SocketException exception)
        {
            return exception.SocketErrorCode;
        }
    }
}
