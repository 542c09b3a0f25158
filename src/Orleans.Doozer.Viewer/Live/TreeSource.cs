using System.Text.Json;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Api;

namespace Orleans.Doozer.Viewer.Live;

/// <summary>
/// Sends the current state of entries that changed in or below a page's open directories. Changes to one child are coalesced into
/// one entry, so the frame size depends on the open directories and not on the write rate.
/// </summary>
internal sealed class TreeSource(
    ServingNode serving, HistoryCursor cursor, IReadOnlyCollection<string> directories, Principal? token, bool includeValues)
    : ISource
{
    private const int EventsPerRead = 1000;
    private const int ReadsPerFrame = 20;
    private const int EntriesPerDirectory = 200;
    private const int EntriesPerFrame = 2000;
    private const int ValuesPerFrame = 600;
    private readonly HashSet<string> _directories = new(directories, StringComparer.Ordinal);

    public string? Id => null;

    public HistoryCursor Cursor => cursor;

    public async Task<IReadOnlyList<byte[]>> ReadAsync(CancellationToken cancellationToken)
    {
        var touched = new Dictionary<string, HashSet<string>>(StringComparer.Ordinal);
        for (var read = 0; read < ReadsPerFrame; read++)
        {
            foreach (var change in await cursor.ReadAsync(EventsPerRead, cancellationToken))
            {
                Touch(touched, change.Path);
            }

            if (cursor.Behind == 0)
            {
                break;
            }
        }

        if (touched.Count == 0 && !cursor.IsProgressDue)
        {
            return [];
        }

        cursor.MarkProgressSent();
        var view = serving.Store.Current;
        var changes = Describe(new DirectoryReader(view, token, includeValues), touched);
        var frame = new TreeFrame("tree", cursor.Next.Value, view.Revision.Value, changes);
        return [JsonSerializer.SerializeToUtf8Bytes(frame, ViewerJson.Shapes.TreeFrame)];
    }

    private void Touch(Dictionary<string, HashSet<string>> touched, string path)
    {
        // In each ancestor directory, the changed child is the one that leads to the path.
        for (var child = path; child.Length > 1;)
        {
            var directory = DoozerPath.Parent(child);
            if (_directories.Contains(directory))
            {
                if (!touched.TryGetValue(directory, out var names))
                {
                    touched.Add(directory, names = new(StringComparer.Ordinal));
                }

                if (names.Count <= EntriesPerDirectory)
                {
                    names.Add(child[(child.LastIndexOf('/') + 1)..]);
                }
            }

            child = directory;
        }
    }

    private List<DirectoryChange> Describe(DirectoryReader reader, Dictionary<string, HashSet<string>> touched)
    {
        var changes = new List<DirectoryChange>();
        var budget = includeValues ? ValuesPerFrame : EntriesPerFrame;
        foreach (var (directory, names) in touched)
        {
            var many = names.Count > EntriesPerDirectory || names.Count > budget;
            budget -= many ? 0 : names.Count;
            IReadOnlyList<TreeEntry>? entries = many
                ? null
                : [.. names.Order(StringComparer.Ordinal).Select(name => reader.Describe(directory, name))];
            changes.Add(new(directory, reader.Count(directory), many ? true : null, entries));
        }

        return changes;
    }
}
