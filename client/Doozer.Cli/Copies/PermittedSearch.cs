using Doozer.Cli.Calls;
using Orleans.Doozer.KeyStore.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>
/// Reads the files that match some globs. A node denies a glob that exceeds an access token's permissions, so the search then
/// replaces the glob's first <c>/*/</c> with each name that the token may list there.
/// </summary>
internal sealed class PermittedSearch(Session session, long revision)
{
    private const string AnyDirectory = "/*/";
    private const int NamesMax = 1000;

    /// <summary>Gets whether a part of a search was denied.</summary>
    internal bool IsPartial { get; private set; }

    internal async Task<List<SnapshotFile>> FindAsync(IEnumerable<string> globs, CancellationToken cancellationToken)
    {
        var files = new List<SnapshotFile>();
        await VisitAsync(globs, files.Add, cancellationToken);
        return files;
    }

    /// <summary>Passes each file to an action, without retaining it.</summary>
    internal async Task VisitAsync(IEnumerable<string> globs, Action<SnapshotFile> visit, CancellationToken cancellationToken)
    {
        foreach (string glob in globs)
        {
            try
            {
                await foreach (SnapshotFile file in new SnapshotReader(session, glob, revision).ReadFilesAsync(cancellationToken))
                {
                    visit(file);
                }
            }
            catch (ServerErrorException exception) when (exception.IsFinal)
            {
                IsPartial = true;
                await VisitAsync(await NarrowAsync(glob, cancellationToken), visit, cancellationToken);
            }
        }
    }

    private async Task<List<string>> NarrowAsync(string glob, CancellationToken cancellationToken)
    {
        if (glob.Split(AnyDirectory, 2) is not [var directory, var rest])
        {
            return [];
        }

        try
        {
            IReadOnlyList<string> names = await session.Client.ListAsync(directory, Session.At(revision), cancellationToken);
            return names.Count <= NamesMax
                ? [.. names.Select(name => $"{directory}/{name}/{rest}")]
                : throw new CommandException($"{directory} has more than {NamesMax} entries to search; use 'doozer dump'");
        }
        catch (ServerErrorException exception) when (exception.IsFinal || exception.Code == ServerError.NoEntry)
        {
            // The token may read nothing there, which IsPartial reports.
            return [];
        }
    }
}
