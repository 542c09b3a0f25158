using System.Runtime.CompilerServices;
using Orleans.Doozer;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// Lists names, files and leases with the .NET client. Its errors are converted to those of a raw request, so that commands
/// handle and print only one kind.
/// </summary>
/// <param name="connection">The connection, which an earlier request has opened.</param>
/// <param name="outageTimeout">How long a read waits while no node answers.</param>
internal sealed class ClientReads(CommandConnection connection, TimeSpan outageTimeout) : IDisposable
{
    private readonly DoozerClient _client = connection.CreateClient(new()
    {
        // The connection detects an unresponsive node, so a slow page is not sent again.
        RequestTimeout = outageTimeout,
        AttemptTimeout = outageTimeout,
        SilenceTimeout = outageTimeout,
        FrontDoors = 1,
    });

    /// <summary>Returns the sorted names in a directory at a revision.</summary>
    internal Task<IReadOnlyList<string>> ListAsync(string directory, long revision, CancellationToken cancellationToken) =>
        CompleteAsync(_client.ListAsync(directory, At(revision), cancellationToken), new() { Path = directory, Rev = revision });

    /// <summary>Enumerates the files that match a glob at a revision. It fails if a faulty node would make that endless.</summary>
    internal async IAsyncEnumerable<DoozerEntry> WalkAsync(
        string glob, long revision, [EnumeratorCancellation] CancellationToken cancellationToken)
    {
        var request = new Request { Path = glob, Rev = revision };
        await using IAsyncEnumerator<DoozerEntry> files =
            _client.WalkAsync(glob, At(revision), cancellationToken).GetAsyncEnumerator(cancellationToken);
        string previous = "";
        while (await CompleteAsync(files.MoveNextAsync().AsTask(), request))
        {
            FileList.RequireProgress(glob, files.Current.Path, previous);
            previous = files.Current.Path;
            yield return files.Current;
        }
    }

    /// <summary>Returns the remaining time of each lease, or null for one that no longer exists.</summary>
    internal Task<IReadOnlyList<TimeSpan?>> GetRemainingAsync(LeaseId[] leases, CancellationToken cancellationToken) =>
        CompleteAsync(_client.AskLeasesAsync(leases, prolong: false, cancellationToken), new());

    /// <inheritdoc/>
    public void Dispose() => _client.Dispose();

    // As in the original Doozer, a revision of 0 or less means 1.
    private static DoozerRead At(long revision) => DoozerRead.At(new(Math.Max(revision, 1)));

    private static CommandException Convert(DoozerException error, Request request) => error.Code switch
    {
        DoozerErrorCode.Unavailable => new CommandException(error.Message),
        DoozerErrorCode.TooLate or DoozerErrorCode.NoEntry or DoozerErrorCode.NotDirectory or DoozerErrorCode.UnknownVerb =>
            ServerError.From(request, new() { ErrCode = (int)error.Code }),
        _ => ServerError.From(request, new() { ErrCode = ServerError.Other, ErrDetail = error.Message, Reason = (int)error.Code }),
    };

    /// <summary>Waits for a read. <paramref name="request"/> is not sent; it has the path and the revision for errors.</summary>
    private async Task<T> CompleteAsync<T>(Task<T> read, Request request)
    {
        try
        {
            // The client may have moved to a restored cluster, whose revisions are different.
            T result = await read;
            connection.RequireCurrentRevision(request);
            return result;
        }
        catch (DoozerException error)
        {
            connection.RequireCurrentRevision(request);
            throw Convert(error, request);
        }
    }
}
