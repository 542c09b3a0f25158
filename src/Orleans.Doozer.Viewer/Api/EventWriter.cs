namespace Orleans.Doozer.Viewer.Api;

/// <summary>Converts events to their JSON representation.</summary>
internal static class EventWriter
{
    /// <summary>Converts an event and subtracts its value preview from <paramref name="budget"/>. Once that budget is used up,
    /// the preview is empty.</summary>
    public static EventInfo Describe(DoozerEvent change, ref int budget) =>
        DescribeChange(change, ref budget) with
        {
            Time = change.Time?.ToUnixTimeMilliseconds(),
            Author = change.Author,
            Expires = change.ExpiresAt?.ToUnixTimeMilliseconds(),
        };

    private static EventInfo DescribeChange(DoozerEvent change, ref int budget)
    {
        var previous = change.Previous?.Revision.Value;
        switch (change.Kind)
        {
            case DoozerEventKind.Nop:
                return new(change.Revision.Value, "nop", change.Path);
            case DoozerEventKind.Delete:
                return new(change.Revision.Value, "delete", change.Path, Previous: previous);
            default:
                var value = ValuePreview.Of(change.Value.Span, budget > 0 ? ValuePreview.EventBytes : 0);
                budget -= value.Value.Length;
                return new(
                    change.Revision.Value, "set", change.Path, value.Length, value.Encoding, value.Value, value.Truncated,
                    previous);
        }
    }
}
