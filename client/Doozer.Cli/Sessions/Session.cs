using System.Globalization;
using Doozer.Cli.Verbs;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Sessions;

/// <summary>A conversation with a cluster that outlives the connection it runs over.</summary>
internal sealed class Session(Connector connector) : IDisposable
{
    /// <summary>How many bytes a value may have, where the nodes were told nothing else.</summary>
    internal const int UsualBytesMax = 1 << 20;

    /// <summary>A read that waits for no revision has its answer sooner, also from a node that finds no majority.</summary>
    private static readonly TimeSpan ReadTimeout = TimeSpan.FromSeconds(15);

    private readonly KnownStore store = new(connector.Uri, connector.Time);

    /// <summary>Told once per outage that lasts; only a command that runs in the foreground wants it.</summary>
    internal Action<string>? Notice
    {
        set => connector.Notice = value;
    }

    /// <summary>How long one node may take for a transaction or a lease before another is asked: longer than a node that finds no leader.</summary>
    internal TimeSpan AnswerTimeout { get; set; } = TimeSpan.FromSeconds(15);

    /// <summary>After so long without one answer the session gives up.</summary>
    internal TimeSpan Patience
    {
        set => connector.Patience = value;
    }

    /// <summary>Told after each break, when the rights of an access token may be others: they are judged when a connection begins.</summary>
    internal Action? Readmitted
    {
        set => connector.Reconnected = connector.Uri.Identity is { IsToken: true } ? value : null;
    }

    /// <summary>Connects now, so that a later time limit does not hide that nobody is there.</summary>
    internal Task ConnectAsync(CancellationToken cancellationToken) => connector.GetAsync([], cancellationToken);

    /// <summary>A request that changes nothing: asked again elsewhere, with the same words, until it is answered.</summary>
    /// <param name="request">The request.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <param name="expected">An error of the server that is an answer too, as that a list has ended.</param>
    internal async Task<Response> ReadAsync(Request request, CancellationToken cancellationToken, int expected = 0)
    {
        Response response = await AskAsync(request, cancellationToken);
        return response.HasErrCode && response.ErrCode != expected ? throw ServerError.From(request, response) : response;
    }

    /// <summary>As above, but each error of the server is an answer.</summary>
    internal Task<Response> AskAsync(Request request, CancellationToken cancellationToken) => SendAsync(request, isWrite: false, cancellationToken);

    /// <summary>The files that match a glob, as they are now.</summary>
    internal async Task<List<Response>> ListAsync(string glob, CancellationToken cancellationToken) =>
        await FileList.ReadAsync(AskAsync, glob, await GetRevisionAsync(cancellationToken), cancellationToken);

    /// <summary>A request that changes the store: sent at most once, except to servers that said they did not take it. A transaction has an id and
    /// a lease may be prolonged twice, so these are sent until they are answered.</summary>
    internal async Task<Response> WriteAsync(Request request, CancellationToken cancellationToken)
    {
        if (request.Verb is not (DoozerVerb.Status or DoozerVerb.Lease))
        {
            request.Author = StampText.Self;
        }

        Response response = await SendAsync(request, isWrite: true, cancellationToken);
        return response.HasErrCode ? throw ServerError.From(request, response) : response;
    }

    /// <summary>Carries out a transaction, and completes what it read.</summary>
    /// <param name="call">The transaction.</param>
    /// <param name="path">The file that it is about, for what an error says; null when there are several.</param>
    /// <param name="cancellationToken">Leaves the outcome unknown.</param>
    /// <param name="use">What it is for, for a node that is too old.</param>
    internal async Task<TransactionAnswer> CommitAsync(TransactionCall call, string? path, CancellationToken cancellationToken, string use = "transactions")
    {
        TransactionAnswer answer = await TryCommitAsync(call, path, cancellationToken)
            ?? throw new ServerErrorException(ServerError.UnknownVerb, $"the node is too old for {use}; update doozerd");
        foreach ((string read, TransactionFound found) in call.Reads.Zip(answer.Found).Where(read => read.Second is { Rev: > 0, HasValue: false }))
        {
            // What would make the answer too large is asked for by itself.
            found.Value = (await ReadAsync(new Request { Verb = DoozerVerb.Get, Path = read, Rev = answer.Revision }, cancellationToken)).Value;
        }

        return answer;
    }

    /// <summary>Carries out a transaction once, however often the connection breaks.</summary>
    /// <param name="call">The transaction.</param>
    /// <param name="path">The file that it is about, for what an error says; null when there are several.</param>
    /// <param name="cancellationToken">Leaves the outcome unknown.</param>
    /// <returns>Null when the node is too old to know transactions.</returns>
    internal async Task<TransactionAnswer?> TryCommitAsync(TransactionCall call, string? path, CancellationToken cancellationToken)
    {
        try
        {
            Response status = await WriteAsync(new Request { Verb = DoozerVerb.Status }, cancellationToken);
            StatusReport report = StatusReport.Parser.ParseFrom(status.Value);
            long bytes = call.Then.Concat(call.Otherwise).Sum(write => (long)write.Value.Length);
            if (bytes > BytesMaxOf(report))
            {
                // Not even read by the node, which would hang up.
                throw new CommandException($"{DescribeLimit(bytes, BytesMaxOf(report))}; nothing was changed");
            }

            call.Id = new TransactionId { Client = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()), Since = report.AppliedSlot };
            var request = new Request { Verb = DoozerVerb.Transaction, Value = call.ToByteString() };
            if (path is not null)
            {
                request.Path = path;
            }

            return TransactionAnswer.Parser.ParseFrom((await WriteAsync(request, cancellationToken)).Value);
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.UnknownVerb)
        {
            return null;
        }
    }

    /// <summary>The milliseconds that are left of each lease, now or after it was prolonged; -1 when it has ended.</summary>
    internal async Task<IReadOnlyList<int>> AskLeasesAsync(IEnumerable<long> leases, bool prolong, CancellationToken cancellationToken)
    {
        var call = new LeaseCall { Leases = { leases }, Prolong = prolong };
        Response response = await WriteAsync(new Request { Verb = DoozerVerb.Lease, Value = call.ToByteString() }, cancellationToken);
        return LeaseAnswer.Parser.ParseFrom(response.Value).RemainingMs;
    }

    /// <summary>The store's current revision.</summary>
    internal async Task<long> GetRevisionAsync(CancellationToken cancellationToken)
    {
        Response response = await ReadAsync(new Request { Verb = DoozerVerb.Revision }, cancellationToken);
        return response.HasRev ? response.Rev : throw new CommandException("the node's answer has no revision");
    }

    /// <summary>What the operator should know, by the word of the node that answers.</summary>
    internal async Task<IReadOnlyList<string>> GetNoticesAsync(CancellationToken cancellationToken) => (await GetStatusAsync(cancellationToken)).Notice;

    /// <summary>How many bytes a value, and all values of one transaction together, may have.</summary>
    internal async Task<int> GetBytesMaxAsync(CancellationToken cancellationToken) => BytesMaxOf(await GetStatusAsync(cancellationToken));

    /// <summary>Why values are too large.</summary>
    internal static string DescribeLimit(long bytes, int bytesMax) => string.Create(
        CultureInfo.InvariantCulture, $"the content has {bytes} bytes; at most {bytesMax} bytes are allowed per value and per transaction");

    /// <summary>The name in a directory's n-th place at one revision, or null past its end.</summary>
    internal async Task<string?> GetDirectoryEntryAsync(
        string path, long revision, int offset, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.GetDirectory, Path = path, Rev = revision, Offset = offset };
        Response response = await ReadAsync(request, cancellationToken, ServerError.Range);
        return response.HasErrCode ? null : response.HasPath ? response.Path : throw new CommandException("the node's answer has no name");
    }

    /// <inheritdoc/>
    public void Dispose() => connector.Dispose();

    private static int BytesMaxOf(StatusReport report) => report.HasMaxValueBytes ? report.MaxValueBytes : UsualBytesMax;

    /// <summary>What the node says of itself; nothing when it is too old.</summary>
    private async Task<StatusReport> GetStatusAsync(CancellationToken cancellationToken) =>
        StatusReport.Parser.ParseFrom((await ReadAsync(new Request { Verb = DoozerVerb.Status }, cancellationToken, ServerError.UnknownVerb)).Value);

    /// <summary>Sends a request to one node after the other, until one has answered.</summary>
    private async Task<Response> SendAsync(Request request, bool isWrite, CancellationToken cancellationToken)
    {
        bool isRepeatable = !isWrite || request.Verb >= DoozerVerb.Status;
        bool mayTakeLong = isWrite ? !isRepeatable : request.HasRev || request.Verb == DoozerVerb.Snapshot;
        TimeSpan patience = mayTakeLong ? Timeout.InfiniteTimeSpan : isWrite ? AnswerTimeout : ReadTimeout;
        var readOnly = new HashSet<ServerAddress>();
        ServerErrorException? refusal = null;
        for (bool wasSent = false; ;)
        {
            WireConnection? connection = null;
            bool isWriting = false;
            try
            {
                connection = await connector.GetAsync(readOnly, cancellationToken);
                Task met = store.MeetAsync(request, connection, cancellationToken);
                if (isWrite || request.HasRev || store.HasLostOne)
                {
                    // Nothing is written before it is known where. In another store a read would wait for a revision that means nothing there; and a node
                    // that cannot serve would only hang up.
                    await met;
                }

                cancellationToken.ThrowIfCancellationRequested();
                isWriting = isWrite;
                Response response = await connection.CallAsync(request, patience, connector.Time, cancellationToken);
                await met;

                // A node that has not joined yet knows nothing of the log, and would not take the transaction that follows.
                if (isWrite && request.Verb == DoozerVerb.Status && StatusReport.Parser.ParseFrom(response.Value) is var report && NotServingException.IsSo(report))
                {
                    throw new NotServingException(report);
                }

                connector.Answered();
                store.Saw(response.Rev);
                if (!isWrite || response.ErrCode != ServerError.ReadOnly)
                {
                    return response;
                }

                refusal = ServerError.From(request, response);
                readOnly.Add(connection.Address);
                connector.Drop(connection);
            }
            catch (OtherStoreException exception) when (!exception.IsOfUri && connector.TryLeaveOut(connection!))
            {
                // The store that this session began with may be at another address.
            }
            catch (NotServingException exception)
            {
                connector.PassOver(connection!, exception.Message);
            }
            catch (TimeoutException)
            {
                // A node that stands still: whatever else waits for it is asked elsewhere too.
                connection!.Dispose();
                wasSent = true;
            }
            catch (ConnectionLostException exception) when (isRepeatable || !exception.IsSent)
            {
                wasSent |= exception.IsSent;
                store.HasLostOne |= !isWrite;
                if (request.Verb is DoozerVerb.Wait or DoozerVerb.Follow)
                {
                    connector.LostWhileWaiting();
                }
            }
            catch (Exception exception) when (DescribeDoubt(request, exception, isWriting, wasSent) is { } doubt)
            {
                throw new OutcomeUnknownException(doubt);
            }
            catch (CannotConnectException exception) when (refusal is not null)
            {
                throw exception.Failures.Count == 0 ? refusal
                    : new CommandException($"{refusal.Message}; tried {string.Join(", ", readOnly)}, and could not connect to {string.Join(", ", exception.Failures)}");
            }
        }
    }

    /// <summary>Why nobody knows whether a write has happened; null when that is no question.</summary>
    private static string? DescribeDoubt(Request request, Exception exception, bool isWriting, bool wasSent) => exception switch
    {
        _ when !isWriting => wasSent && request.Verb == DoozerVerb.Transaction && exception is CommandException or OperationCanceledException ? exception.Message : null,
        ConnectionLostException or WireProtocolException { IsSent: true } => exception.Message,
        OperationCanceledException when request.Verb is not (DoozerVerb.Status or DoozerVerb.Lease) => "interrupted before the response arrived",
        _ => null,
    };
}
