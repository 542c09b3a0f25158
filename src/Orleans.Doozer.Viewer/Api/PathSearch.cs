namespace Orleans.Doozer.Viewer.Api;

/// <summary>
/// A glob that can ignore the letter case, or the text of a filter. The store can match neither, so it supplies the candidates.
/// </summary>
internal sealed class PathSearch
{
    private readonly Func<string, bool> _selects;

    public PathSearch(Glob glob, bool ignoresCase)
        : this(glob.Pattern, glob, static _ => true)
    {
        if (ignoresCase)
        {
            var upperCase = new Glob(glob.Pattern.ToUpperInvariant());
            Candidates = Glob.Everything;
            _selects = path => upperCase.IsMatch(path.ToUpperInvariant());
        }
    }

    private PathSearch(string pattern, Glob candidates, Func<string, bool> selects)
    {
        Pattern = pattern;
        Candidates = candidates;
        _selects = selects;
    }

    public string Pattern { get; }

    /// <summary>Gets a case-sensitive glob that matches at least the wanted paths.</summary>
    public Glob Candidates { get; }

    /// <summary>Creates the search that a request specifies by either a glob or a text.</summary>
    /// <exception cref="ViewerException">The request has both or neither, or its glob is invalid.</exception>
    public static PathSearch Parse(string? glob, bool? ignoreCase, string? text)
    {
        if (text is null)
        {
            return new(StoreReader.RequireGlob(glob), ignoreCase == true);
        }

        if (glob is not null || text.Length == 0)
        {
            throw ViewerException.BadRequest("specify either a glob or a text that is not empty");
        }

        // A directory's glob needs no scan of the whole store, and its history is not cut by a purge elsewhere.
        if (text.EndsWith("/**", StringComparison.Ordinal) && Glob.TryParse(text, out var directory))
        {
            return new(directory, ignoresCase: false);
        }

        return new(text, Glob.Everything, new PathText(text).IsMatch);
    }

    /// <summary>Determines whether one of the <see cref="Candidates"/> is wanted.</summary>
    public bool Selects(string path) => _selects(path);
}
