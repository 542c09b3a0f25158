using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>Finds the files that a rollback would expose, although no encrypted file is in their place any more.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class DeletedSecrets
{
    private enum Form
    {
        Missing,
        Plaintext,
        Encrypted,
    }

    /// <summary>
    /// Returns the files at and below some paths that were plaintext at a revision, and were encrypted when they were last deleted
    /// or cleared. It uses the history if that reaches the revision, and otherwise the versions.
    /// </summary>
    public static IEnumerable<string> Find(History history, StoreView view, IReadOnlyList<string> paths, Revision target)
    {
        ArgumentNullException.ThrowIfNull(history);
        var recent = history.RecordsFrom(target.Next)
            .Where(record => paths.Any(path => DoozerPath.IsAtOrBelow(record.Path, path)))
            .Where(record => !history.IsPurged(record.Path, record.Revision))
            .Select(record => (record.Path, Replaced: FormOf(record.Path, record.Previous)));
        var versions = paths.SelectMany(view.Versions.Table.Index.Within)
            .Where(change => change.Revision > target)
            .Select(change => (change.Path, Replaced: FormOf(change.Previous)));
        var changes = history.Oldest <= target ? recent : versions;
        return
            from change in changes
            group change.Replaced by change.Path into file
            where file.First() == Form.Plaintext && file.Last(form => form != Form.Missing) == Form.Encrypted
            where FormOf(view.GetEntry(file.Key)) == Form.Missing
            select file.Key;
    }

    private static Form FormOf(string path, StoredFile file) => file switch
    {
        { Exists: false } => Form.Missing,

        // The value may have left memory, so it is not read. It is too large for a tombstone.
        { Cell: not null } when OrleansFiles.IsNameRecord(path) => Form.Missing,
        { Cell.IsEncrypted: true } => Form.Encrypted,
        { Cell: not null } => Form.Plaintext,
        _ => FormOf(path, file.Value.Span),
    };

    private static Form FormOf(DoozerEntry? file) => file is null ? Form.Missing : FormOf(file.Path, file.Value.Span);

    private static Form FormOf(string path, ReadOnlySpan<byte> value)
    {
        if (OrleansFiles.IsLeftByClear(path, value))
        {
            return Form.Missing;
        }

        return EncryptedValue.HasPrefix(value) ? Form.Encrypted : Form.Plaintext;
    }
}
