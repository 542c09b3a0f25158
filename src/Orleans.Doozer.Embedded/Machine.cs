using System.Net;
using System.Net.Sockets;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Embedded;

/// <summary>The facts about a silo's machine on which its plan depends.</summary>
/// <param name="HostName">The machine's name.</param>
/// <param name="Credentials">The credentials in the environment.</param>
/// <param name="Resolve">Returns the addresses of a name, or none if it cannot be resolved.</param>
internal sealed record Machine(string HostName, IdentitySettings Credentials, Func<string, IPAddress[]> Resolve)
{
    public static Machine Read() => new(Dns.GetHostName(), IdentitySettings.FromEnvironment(), LookUp);

    private static IPAddress[] LookUp(string host)
    {
        try
        {
            return Dns.GetHostAddresses(host);
        }
        catch (SocketException)
        {
            // A peer that has not started may have no address yet. The plan reports a missing address of this silo.
            return [];
        }
    }
}
