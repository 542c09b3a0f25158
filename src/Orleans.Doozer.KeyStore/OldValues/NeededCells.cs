using System.ComponentModel;

namespace Orleans.Doozer.KeyStore;

/// <summary>Finds the cells that a read of the history needs, so that the host can fill the empty ones beforehand.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class NeededCells
{
    /// <summary>Returns the cell of a file in a state, or null if the path has none.</summary>
    public static ValueCell? OfFile(StoreView view, string path)
    {
        ArgumentNullException.ThrowIfNull(view);
        return view.Find(path).File.Cell;
    }

    /// <summary>Enumerates the cells of a past state that were replaced up to a revision, at and below a path.</summary>
    public static IEnumerable<ValueCell> OfState(History history, Revision state, Revision through, string scope)
    {
        ArgumentNullException.ThrowIfNull(history);
        return history.RecordsFrom(state.Next)
            .TakeWhile(record => record.Revision <= through)
            .Where(record => DoozerPath.IsAtOrBelow(record.Path, scope))
            .Select(static record => record.Previous.Cell)
            .OfType<ValueCell>()
            .Where(cell => cell.Revision <= state);
    }

    /// <summary>Enumerates the cells of the changes to selected paths in a range of revisions, in log order.</summary>
    public static IEnumerable<ValueCell> OfChanges(History history, Revision from, int revisions, Func<string, bool> includes)
    {
        ArgumentNullException.ThrowIfNull(history);
        return history.RecordsFrom(from)
            .TakeWhile(record => record.Revision.Value - from.Value < revisions)
            .Where(record => includes(record.Path))
            .SelectMany(static record => (ValueCell?[])[record.File.Cell, record.Previous.Cell])
            .OfType<ValueCell>();
    }
}
