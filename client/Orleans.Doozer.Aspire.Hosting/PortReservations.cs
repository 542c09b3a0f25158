using System.Net.NetworkInformation;
using Orleans.Doozer.Protocol.Wire;

namespace Orleans.Doozer.Aspire.Hosting;

/// <summary>
/// Reserves ports for nodes on one machine. The ports are unused until the nodes start, so each reservation is a locked file, and
/// two application hosts that start together get different ports. The operating system unlocks the files when the process exits.
/// </summary>
internal sealed class PortReservations : IDisposable
{
    private readonly List<FileStream> _lockFiles = [];

    /// <summary>Reserves the first Doozer port that is free together with all of its derived ports.</summary>
    /// <param name="assigned">The ports that this application host has already assigned.</param>
    public int Reserve(IReadOnlyCollection<int> assigned) =>
        Enumerable.Range(NodePorts.DefaultClient, NodePorts.WebOffset)
            .First(port => !assigned.Contains(port) && AreFree(port) && TryLock(port));

    /// <summary>Returns whether none of a node's ports has a listener.</summary>
    public static bool AreFree(int port)
    {
        var taken = IPGlobalProperties.GetIPGlobalProperties().GetActiveTcpListeners()
            .Select(listener => listener.Port)
            .ToHashSet();
        return !NodePorts.Of(port).Append(port + NodePorts.WebOffset).Any(taken.Contains);
    }

    public void Dispose() => _lockFiles.ForEach(file => file.Dispose());

    private bool TryLock(int port)
    {
        try
        {
            // The file is never deleted, because that could remove it from under a process that has just opened it.
            var path = Path.Combine(Path.GetTempPath(), $"doozer-port-{port}");
            _lockFiles.Add(new(path, FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None));
            return true;
        }
        catch (Exception exception) when (exception is IOException or UnauthorizedAccessException)
        {
            return false;
        }
    }
}
