using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;

namespace Doozer.Cli.Verbs;

/// <summary>Ties the selected states of each grain to its other states in its service, even those outside the glob.</summary>
internal sealed class GrainDeletions(VerbContext context, Session session)
{
    /// <summary>Returns the name records of the selected states that are not selected themselves, without their values.</summary>
    internal static async Task<List<SnapshotFile>> FindNameRecordsAsync(
        Session session, List<SnapshotFile> selected, CancellationToken cancellationToken)
    {
        HashSet<string> wanted = [.. selected.Select(file => OrleansFiles.FindNameRecord(file.Path)).OfType<string>()];
        wanted.ExceptWith(selected.Select(file => file.Path));
        List<SnapshotFile> records = [];
        foreach (string path in wanted)
        {
            // An earlier release wrote no record, and an access token may not cover it.
            if (await session.TryStatAsync(path, cancellationToken) is { IsFile: true } found)
            {
                records.Add(new() { Path = path, Revision = found.Revision.Value, TimeMs = found.TimeMs });
            }
        }

        return records;
    }

    /// <summary>Returns one deletion for each grain, and one for each file that is not a grain's state.</summary>
    internal async Task<List<Deletion>> GroupAsync(List<SnapshotFile> selected, CancellationToken cancellationToken)
    {
        List<Deletion> deletions = [];
        foreach (var service in selected.GroupBy(file => OrleansFiles.FindOwner(file.Path)?.Service))
        {
            if (service.Key is null)
            {
                deletions.AddRange(service.Select(Deletion.Of));
                continue;
            }

            var grains = service.ToLookup(GrainOf);
            var others = await ReadOtherStatesAsync(service.Key, grains, cancellationToken);
            deletions.AddRange(grains.Select(grain => new Deletion([.. grain], [.. others[grain.Key]])));
        }

        return deletions;
    }

    // The current revision suffices, because the transaction compares the revision of every state.
    private async Task<ILookup<string, SnapshotFile>> ReadOtherStatesAsync(
        string service, ILookup<string, SnapshotFile> grains, CancellationToken cancellationToken)
    {
        string prefix = grains.Select(grain => grain.Key)
            .Aggregate((one, other) => one[..one.AsSpan().CommonPrefixLength(other)]);
        HashSet<string> seen = [.. grains.SelectMany(grain => grain).Select(file => file.Path)];
        List<SnapshotFile> others = [];
        var search = new PermittedSearch(session, await session.GetRevisionAsync(cancellationToken));
        await search.VisitAsync([OrleansFiles.StateGlob(service, prefix)], Add, cancellationToken);
        if (search.IsPartial)
        {
            // The token may cover no more than the command's own glob.
            await search.VisitAsync([context.Path], Add, cancellationToken);
            context.Console.WriteError(
                $"the access token cannot search all states of {service}, so a grain may have a newer one");
        }

        return others.ToLookup(GrainOf);

        void Add(SnapshotFile file)
        {
            if (OrleansFiles.FindOwner(file.Path)?.Service == service && grains.Contains(GrainOf(file)) && seen.Add(file.Path))
            {
                file.Value = ByteString.Empty;
                others.Add(file);
            }
        }
    }

    private static string GrainOf(SnapshotFile state) => OrleansFiles.FindOwner(state.Path)!.Value.Grain;
}
