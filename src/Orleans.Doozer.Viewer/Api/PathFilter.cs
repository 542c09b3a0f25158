using Orleans.Doozer.Operations.Search;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The globs that the text of the web UI's filter can stand for. The page itself knows no layout.</summary>
/// <param name="Literal">The glob of the paths that contain the text, if a path can.</param>
/// <param name="Grain">The globs of the states and reminders of the grain with this ID.</param>
/// <param name="IntegerId">The grain's ID if the text has its integer key in another form.</param>
internal sealed record PathFilter(string? Literal, IReadOnlyList<string> Grain, string? IntegerId)
{
    /// <exception cref="ViewerException">The text is empty.</exception>
    public static PathFilter Of(string? text)
    {
        if (string.IsNullOrEmpty(text))
        {
            throw ViewerException.BadRequest("the text is empty; give a grain's ID or a part of a path");
        }

        var grain = GrainQuery.Parse(text);
        return new(Containing(text), grain?.Globs ?? [], grain?.AsInteger?.Id);
    }

    private static string? Containing(string part) => Glob.TryParse($"/**{part}**", out var glob) ? glob.Pattern : null;
}
