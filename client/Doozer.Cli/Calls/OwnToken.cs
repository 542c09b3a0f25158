using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Calls;

/// <summary>The access token that this program uses. Its holder may see what it allows, and of a list at least that part.</summary>
internal sealed class OwnToken(Session session, CliConsole console)
{
    private readonly AccessToken? token = IdentitySettings.FromEnvironment(console.Variable).ReadToken();

    /// <summary>The token's name and what it allows; null without a token.</summary>
    internal async Task<(string Name, AccessEntry Entry)?> FindAsync(CancellationToken cancellationToken)
    {
        foreach (string path in token is null ? [] : AccessEntry.PathsOf(token.Name))
        {
            Response file = await session.ReadAsync(new Request { Verb = DoozerVerb.Get, Path = path }, cancellationToken);
            if (AccessEntry.Parse(file.Value.ToStringUtf8()) is { } entry && entry.Key == token!.Key)
            {
                return (token.Name, entry);
            }
        }

        return null;
    }

    /// <summary>All files below a directory, or those of them that the token names.</summary>
    /// <param name="glob">The directory, with /** behind it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    internal async Task<List<Response>> ListAsync(string glob, CancellationToken cancellationToken)
    {
        try
        {
            return await session.ListAsync(glob, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.IsFinal && token is not null)
        {
            var found = new SortedDictionary<string, Response>(StringComparer.Ordinal);
            AccessEntry? entry = (await FindAsync(cancellationToken))?.Entry;
            foreach (string part in (entry?.Reads ?? []).Concat(entry?.Writes ?? []).Where(part => part.StartsWith(glob.TrimEnd('*'), StringComparison.Ordinal)))
            {
                foreach (Response file in await session.ListAsync(part, cancellationToken))
                {
                    found[file.Path] = file;
                }
            }

            return [.. found.Values];
        }
    }
}
