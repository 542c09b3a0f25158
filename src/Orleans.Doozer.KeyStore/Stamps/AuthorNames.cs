using System.Collections.Immutable;

namespace Orleans.Doozer.KeyStore;

/// <summary>The author that currently owns an id.</summary>
/// <param name="Name">The author's name.</param>
/// <param name="Since">Earlier revisions with this id belong to a previous owner, whose name was evicted.</param>
internal readonly record struct KnownAuthor(string Name, Revision Since);

/// <summary>The immutable set of author ids after some slot. Ids start at 1.</summary>
/// <param name="List">The authors, ordered by id.</param>
/// <param name="Last">The most recently assigned id.</param>
internal sealed record AuthorNames(ImmutableList<KnownAuthor> List, int Last)
{
    public static AuthorNames Empty { get; } = new([], 0);

    /// <summary>Finds the author of a change, or returns null if none was given or the name was evicted.</summary>
    public string? Find(Stamp stamp, Revision revision)
    {
        if (stamp.Author <= 0 || stamp.Author > List.Count)
        {
            return null;
        }

        var author = List[stamp.Author - 1];
        return author.Since <= revision ? author.Name : null;
    }

    /// <summary>Returns a copy that assigns an existing id, or the next new one, to an author.</summary>
    public AuthorNames With(int number, KnownAuthor author) =>
        new(number > List.Count ? List.Add(author) : List.SetItem(number - 1, author), number);
}
