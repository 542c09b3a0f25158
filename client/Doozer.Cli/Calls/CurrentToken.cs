using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Calls;

/// <summary>
/// The access token that this program uses. Its holder may read the token's permissions, and the permitted part of a listing.
/// </summary>
internal sealed class CurrentToken(Session session, CliConsole console)
{
    private readonly AccessToken? token = IdentitySettings.FromEnvironment(console.Variable).ReadToken();

    /// <summary>Returns the token's name and permissions, or null if there is no token.</summary>
    internal async Task<(string Name, AccessEntry Entry)?> FindAsync(CancellationToken cancellationToken)
    {
        foreach (string path in token is null ? [] : AccessEntry.PathsOf(token.Name))
        {
            DoozerEntry? file = await session.Client.GetAsync(path, default, cancellationToken);
            if (file is not null && AccessEntry.Parse(file.Text) is { } entry && entry.Key == token!.Key)
            {
                return (token.Name, entry);
            }
        }

        return null;
    }

    /// <summary>Explains that an empty list covers only the token's permissions, if there is a token.</summary>
    internal void QualifyEmptyList(int count, string entries)
    {
        if (count == 0 && token is not null)
        {
            console.WriteError($"doozer: only the {entries} that the access token may read were searched");
        }
    }

    /// <summary>Lists all files below a directory or, if that is denied, those that the token's patterns cover.</summary>
    /// <remarks><paramref name="glob"/> is the directory followed by <c>/**</c>.</remarks>
    internal async Task<List<DoozerEntry>> ListAsync(string glob, CancellationToken cancellationToken)
    {
        try
        {
            return await session.ListAsync(glob, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.IsFinal && token is not null)
        {
            var found = new SortedDictionary<string, DoozerEntry>(StringComparer.Ordinal);
            AccessEntry? entry = (await FindAsync(cancellationToken))?.Entry;
            IEnumerable<string> permitted = (entry?.Reads ?? []).Concat(entry?.Writes ?? []);
            foreach (string part in permitted.Where(part => part.StartsWith(glob.TrimEnd('*'), StringComparison.Ordinal)))
            {
                foreach (DoozerEntry file in await session.ListAsync(part, cancellationToken))
                {
                    found[file.Path] = file;
                }
            }

            return [.. found.Values];
        }
    }
}
