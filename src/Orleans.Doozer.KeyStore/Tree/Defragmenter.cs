using System.Text;

namespace Orleans.Doozer.KeyStore;

/// <summary>
/// Copies a large tree in small steps, so that the garbage collector never has to compact it. The result has the same content.
/// </summary>
/// <remarks>
/// Random overwrites leave holes that .NET does not reuse. Once they make up 65% of the heap, it stops the process for seconds to
/// compact. However, a background collection frees a region whose objects are all dead. So the writes drive passes over the tree
/// that copy every node and pack each leaf's small files into one array. No small object then outlives a pass and the history.
/// </remarks>
internal sealed class Defragmenter(StateMachineOptions options)
{
    // A faster pass frees regions sooner, but the history's old states retain more copies. The sum is lowest near this pace.
    private const int MaxFilesPerRevision = 4;

    // The names that lead to the next leaf, and those that the current step collects in reverse when it stops.
    private string[] _position = [];
    private readonly List<string> _stoppedAt = [];
    private double _dueEntries;
    private uint _edit;

    /// <summary>
    /// Estimates the memory of the replaced files that pages still hold, and of the pages that old states retain.
    /// </summary>
    public long OverheadBytes(StoreView view)
    {
        if (!options.Defragments(view.FileCount))
        {
            return 0;
        }

        var pace = FilesPerRevision(view);
        var files = (view.FileCount / pace) + (pace * options.History);
        return (long)(files * Math.Min(view.MemoryBytes / view.FileCount, StoredFile.MaxPackedBytes));
    }

    /// <summary>Continues the pass in proportion to a number of new revisions.</summary>
    public StoreView Step(StoreView view, long revisions, uint edit)
    {
        if (!options.Defragments(view.FileCount))
        {
            return view;
        }

        _dueEntries = Math.Min(_dueEntries + (revisions * FilesPerRevision(view)), view.FileCount);
        if (_dueEntries <= 0)
        {
            return view;
        }

        _edit = edit;
        _stoppedAt.Clear();
        var root = Visit(view.Root!, _position);
        _stoppedAt.Reverse();
        _position = [.. _stoppedAt];
        return view.With(root);
    }

    // A pass that is shorter than the history would free nothing sooner.
    private double FilesPerRevision(StoreView view) => Math.Min(MaxFilesPerRevision, (double)view.FileCount / options.History);

    /// <summary>Repacks a subtree from a position on, until it is done or the step's work is used up.</summary>
    private NameMap Visit(NameMap node, ReadOnlySpan<string> position)
    {
        if (node.Height == 0 && _dueEntries <= 0)
        {
            _stoppedAt.Add(Encoding.ASCII.GetString(node.NameAt(0)));
            return node;
        }

        var first = position.IsEmpty ? 0 : node.IndexFrom(position[0]);
        for (var i = first; i < node.Width; i++)
        {
            if (node.EntryAt(i).Directory is not { } child)
            {
                continue;
            }

            node = node.Replace(i, Visit(child, i == first ? PositionBelow(node, i, position) : []), _edit);
            if (_stoppedAt.Count == 0)
            {
                continue;
            }

            if (node.Height == 0)
            {
                _stoppedAt.Add(Encoding.ASCII.GetString(node.NameAt(i)));
            }

            return node;
        }

        _dueEntries -= node.Height == 0 ? node.Width : 0;
        return node.Repack(_edit);
    }

    private static ReadOnlySpan<string> PositionBelow(NameMap node, int index, ReadOnlySpan<string> position)
    {
        if (node.Height > 0 || position.IsEmpty)
        {
            return position;
        }

        // The directory in which the last step stopped may have been deleted since.
        return Ascii.Equals(node.NameAt(index), position[0]) ? position[1..] : [];
    }
}
