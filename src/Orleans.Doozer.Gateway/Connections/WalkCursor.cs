using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Gateway.Connections;

/// <summary>
/// The position of a connection's last WALK. The original Doozer clients list files by requesting offsets 0, 1, 2, ... at one
/// revision. Each response resumes from the previous one, so n files cost n steps instead of n * n / 2.
/// </summary>
/// <remarks>Not thread-safe; the session runs one walk at a time. The cursor keeps the most recently visited files, so pipelined
/// requests may arrive out of order. It retains one old view of the store while the listing can continue.</remarks>
internal sealed class WalkCursor
{
    /// <summary>The number of visited files that are kept.</summary>
    internal const int Window = 1024;

    private readonly Queue<DoozerEntry> _visited = new();
    private IEnumerator<DoozerEntry?>? _files;
    private DoozerEntry? _newest;
    private string _pattern = "";
    private Revision _revision;
    private int _first;     // the offset of the oldest file in _passed

    /// <summary>Gets the total number of files that all walks have visited.</summary>
    public long Steps { get; private set; }

    /// <summary>Returns the matching file at an offset, or null if there are fewer.</summary>
    public async ValueTask<DoozerEntry?> FindAsync(StoreView view, Glob glob, int offset, CancellationToken cancellationToken)
    {
        if (_files is null || _revision != view.Revision || _pattern != glob.Pattern || offset < _first)
        {
            Begin(view, glob);
        }

        using var work = new SlowWorkLimiter();
        while (_first + _visited.Count <= offset)
        {
            if (work.ShouldYield)
            {
                await work.YieldAsync(cancellationToken);
            }

            if (!_files!.MoveNext())
            {
                Steps++;
                // The client has requested an offset past the end, so it will not continue.
                Reset();
                return null;
            }

            if (_files.Current is { } file)
            {
                Visit(file);
            }
        }

        return offset == _first + _visited.Count - 1 ? _newest : _visited.ElementAt(offset - _first);
    }

    private void Visit(DoozerEntry file)
    {
        if (_visited.Count == Window)
        {
            _visited.Dequeue();
            _first++;
        }

        Steps++;
        _visited.Enqueue(file);
        _newest = file;
    }

    private void Begin(StoreView view, Glob glob)
    {
        Reset();
        _files = view.WalkSteps(glob).GetEnumerator();
        _pattern = glob.Pattern;
        _revision = view.Revision;
    }

    private void Reset()
    {
        _files?.Dispose();
        _files = null;
        _visited.Clear();
        _newest = null;
        _first = 0;
    }
}
