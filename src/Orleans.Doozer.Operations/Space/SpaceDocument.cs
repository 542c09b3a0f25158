using Orleans.Doozer.Protocol;

namespace Orleans.Doozer.Operations.Space;

/// <summary>The JSON of <c>doozer du</c> and <c>/api/space</c>. The totals include the groups that were omitted.</summary>
internal sealed record SpaceDocument(
    string Path, long Revision, long Bytes, long Files, bool Partial, IReadOnlyList<SpaceRow> Groups)
{
    internal static SpaceDocument Of(string path, long revision, SpaceAnswer answer) =>
        new(path, revision, answer.Bytes, answer.Files, answer.Partial, [.. answer.Groups.Select(RowOf)]);

    private static SpaceRow RowOf(SpaceGroup group) => group switch
    {
        { HasGrainType: true } => new(group.Path, "grainType", group.Bytes, group.Files, group.GrainType),
        { Directory: true } => new(group.Path, "directory", group.Bytes, group.Files),
        _ => new(group.Path, "file", group.Bytes, group.Files),
    };
}

/// <summary>A file, a directory, or the files of a grain type, whose path is a glob.</summary>
internal sealed record SpaceRow(string Path, string Kind, long Bytes, long Files, string? GrainType = null);
