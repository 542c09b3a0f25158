using System.Net;
using System.Net.Sockets;
using Microsoft.Extensions.Configuration;
using Orleans.Doozer.Runtime.Journal;
using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Orleans.Doozer.Embedded;

/// <summary>The facts about a silo's machine on which its plan depends.</summary>
/// <param name="HostName">The machine's name.</param>
/// <param name="Credentials">The credentials in the environment.</param>
/// <param name="Resolve">Returns the addresses of a name, or none if it cannot be resolved.</param>
internal sealed record Machine(string HostName, IdentitySettings Credentials, Func<string, IPAddress[]> Resolve)
{
    public string WorkingDirectory { get; init; } = Environment.CurrentDirectory;

    /// <summary>Gets the host's content root, or null if there is no host.</summary>
    public string? ContentRoot { get; init; }

    /// <summary>Gets the host's environment if it is not Development, and otherwise null.</summary>
    public string? DeployedEnvironment { get; init; }

    /// <summary>Gets the environment variables of the process, which the host may not have added to its configuration.</summary>
    public IConfiguration Variables { get; init; } = new ConfigurationBuilder().Build();

    public Func<IPAddress, bool> IsLocal { get; init; } = AddressChoice.IsLocal;

    public Func<string, bool> HasDirectory { get; init; } = Directory.Exists;

    public Func<string, bool> HasJournal { get; init; } = JournalFile.Exists;

    public Func<string?, IEnumerable<string>> DescribeUnmounted { get; init; } = DiskWarnings.OfUnmounted;

    public static Machine Read(string? contentRoot) => new(Dns.GetHostName(), IdentitySettings.FromEnvironment(), LookUp)
    {
        ContentRoot = contentRoot,
        Variables = new ConfigurationBuilder().AddEnvironmentVariables().Build(),
    };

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
