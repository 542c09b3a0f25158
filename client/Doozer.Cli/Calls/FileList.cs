using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Reads the files that match a glob without the .NET client: from one particular node, or with the skips of a spelling search.
/// </summary>
internal static class FileList
{
    private const int ReadExactly = (int)ReadConsistency.At;

    /// <summary>Lists the matching files at a revision, or with a linearizable read if the revision is null.</summary>
    /// <remarks><paramref name="sendAsync"/> sends a request, and returns a server error as a response.</remarks>
    internal static Task<List<DoozerEntry>> ReadAsync(
        Func<Request, CancellationToken, Task<Response>> sendAsync,
        string glob,
        long? revision,
        CancellationToken cancellationToken) =>
        ReadAsync(sendAsync, glob, revision, pageFiles: 0, continueAfter: last => last, cancellationToken);

    /// <summary>Lists the matching files, except those that the caller skips between two pages.</summary>
    /// <remarks>
    /// <paramref name="continueAfter"/> receives the last path of a page, and returns that or a later position.
    /// If <paramref name="pageFiles"/> is 0, the node chooses the size of a page.
    /// </remarks>
    internal static async Task<List<DoozerEntry>> ReadAsync(
        Func<Request, CancellationToken, Task<Response>> sendAsync,
        string glob,
        long? revision,
        int pageFiles,
        Func<string, string> continueAfter,
        CancellationToken cancellationToken)
    {
        var files = new List<DoozerEntry>();
        var call = new ReadCall
        {
            Kind = ReadKind.Files,
            Path = glob,
            Limit = pageFiles,
            Consistency = revision is null ? 0 : ReadExactly,
            Revision = revision ?? 0,
        };
        while (true)
        {
            var request = new Request { Verb = DoozerVerb.Read, Value = call.ToByteString() };
            if (call.Consistency == ReadExactly)
            {
                request.Rev = call.Revision;
            }

            Response response = await sendAsync(request, cancellationToken);
            if (response.ErrCode == ServerError.UnknownVerb)
            {
                response = await OriginalVerbs.ReadAsync(sendAsync, call, cancellationToken);
            }

            if (response.HasErrCode)
            {
                throw PathErrors.From(request, response);
            }

            ReadAnswer page = ReadAnswer.Parser.ParseFrom(response.Value);
            files.AddRange(page.Files.Select(TcpMessages.ToEntry));
            if (!page.More || page.Files.Count == 0)
            {
                return files;
            }

            string last = page.Files[^1].Path;
            RequireProgress(glob, last, call.After);
            (call.Consistency, call.Revision, call.After) = (ReadExactly, page.Revision, continueAfter(last));
        }
    }

    /// <summary>Requires that a walk has advanced from the previous path.</summary>
    internal static void RequireProgress(string glob, string path, string previous)
    {
        if (!WalkOrder.Follows(path, previous))
        {
            throw new CommandException($"cannot list {glob}: the node repeats files that it has sent; try another node");
        }
    }
}
