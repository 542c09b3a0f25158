namespace Orleans.Doozer.Viewer.Api;

/// <summary>A glob that can ignore the letter case. The store cannot, so it supplies the candidates.</summary>
internal sealed class PathSearch(Glob glob, bool ignoresCase)
{
    private readonly Glob? _upperCase = ignoresCase ? new(glob.Pattern.ToUpperInvariant()) : null;

    public string Pattern => glob.Pattern;

    /// <summary>Gets a case-sensitive glob that matches at least the wanted paths.</summary>
    public Glob Candidates => _upperCase is null ? glob : Glob.Everything;

    /// <summary>Determines whether one of the <see cref="Candidates"/> is wanted.</summary>
    public bool Selects(string path) => _upperCase?.IsMatch(path.ToUpperInvariant()) ?? true;
}
