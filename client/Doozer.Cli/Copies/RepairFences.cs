using Doozer.Cli.Calls;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>Writes the <see cref="OrleansFiles.RepairFence"/> of the storages whose states a command has replaced.</summary>
internal static class RepairFences
{
    internal static async Task WriteAsync(
        Session session, CliConsole console, IEnumerable<string> written, CancellationToken cancellationToken)
    {
        foreach (string storage in written.Select(OrleansFiles.FindStorage).OfType<string>().Distinct())
        {
            if (await session.TryStatAsync(OrleansFiles.FenceDirectory(storage), cancellationToken) is not { IsDirectory: true })
            {
                continue;
            }

            try
            {
                var fence = new DoozerWrite(WriteKind.Set, OrleansFiles.RepairFence(storage));
                await session.Client.CommitAsync(new([], [fence], []), null, cancellationToken);
            }
            catch (ServerErrorException exception)
            {
                // The states are written, so the command has succeeded.
                console.WriteWarning($"undoing this may duplicate a unique key without a refusal: {exception.Message}");
            }
        }
    }
}
