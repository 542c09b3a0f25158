namespace Orleans.Doozer;

/// <summary>Some changes of one watch.</summary>
/// <param name="Events">The changes, possibly none.</param>
/// <param name="CompleteThrough">The revision through which this page and the earlier ones contain whole transactions.</param>
internal readonly record struct WatchPage(DoozerEvent[] Events, Revision CompleteThrough);
