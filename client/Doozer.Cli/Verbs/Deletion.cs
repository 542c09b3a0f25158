using Orleans.Doozer;
using Orleans.Doozer.KeyStore.Protocol;

namespace Doozer.Cli.Verbs;

/// <summary>Files that <c>doozer delall</c> deletes together or not at all.</summary>
/// <param name="Files">The files to delete.</param>
/// <param name="Guards">Files that stay, but must be unchanged too.</param>
internal sealed record Deletion(SnapshotFile[] Files, SnapshotFile[] Guards)
{
    internal IEnumerable<SnapshotFile> Compared => Files.Concat(Guards);

    /// <summary>Gets the number of conditions and writes that this adds to a transaction.</summary>
    internal int Parts => (2 * Files.Length) + Guards.Length;

    internal static Deletion Of(SnapshotFile file) => new([file], []);

    /// <summary>Divides deletions into batches that each fit into one transaction.</summary>
    internal static IEnumerable<List<Deletion>> Batch(IEnumerable<Deletion> deletions)
    {
        List<Deletion> batch = [];
        int parts = 0;
        foreach (Deletion deletion in deletions)
        {
            if (parts + deletion.Parts > DoozerTransaction.MaxParts)
            {
                yield return batch;
                batch = [];
                parts = 0;
            }

            batch.Add(deletion);
            parts += deletion.Parts;
        }

        if (batch.Count > 0)
        {
            yield return batch;
        }
    }
}
