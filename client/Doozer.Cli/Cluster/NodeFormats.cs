using System.Globalization;
using Doozer.Cli.Calls;
using Orleans.Doozer;

namespace Doozer.Cli.Cluster;

/// <summary>Reads which store formats the members support.</summary>
internal static class NodeFormats
{
    /// <summary>Determines whether any member cannot read a format, and so lacks the features that came with it.</summary>
    internal static async Task<bool> IsAnyBelowAsync(Session session, int required, CancellationToken cancellationToken)
    {
        List<DoozerEntry> members =
            await session.ListAsync(ControlPaths.NodeFile("*", NodeFileNames.Address), cancellationToken);
        List<DoozerEntry> formats =
            await session.ListAsync(ControlPaths.NodeFile("*", NodeFileNames.Format), cancellationToken);
        IEnumerable<string> upgraded = formats
            .Where(file => int.TryParse(file.Value.Span, CultureInfo.InvariantCulture, out int format) && format >= required)
            .Select(file => DoozerPath.Parent(file.Path));
        return members.Select(file => DoozerPath.Parent(file.Path)).Except(upgraded).Any();
    }
}
