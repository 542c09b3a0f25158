using System.Globalization;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// The requests of one command. Listings use the .NET client. A single request is sent as it is, because the client would retry
/// for its whole timeout what a command reports at once, such as a missing quorum.
/// </summary>
internal sealed class Session : IDisposable
{
    /// <summary>The nodes' default limit for the size of a value, in bytes.</summary>
    internal const int DefaultMaxValueBytes = 1 << 20;

    private const int MaxRatePauseMs = 5000;

    // At the lowest rate, a full transaction delays the next one by 128 s.
    private static readonly TimeSpan MaxRateWait = TimeSpan.FromMinutes(3);
    private static readonly TimeSpan DefaultOutageTimeout = TimeSpan.FromSeconds(30);
    private readonly CliConsole console;
    private readonly RawCaller caller;
    private ClientReads? _reads;

    /// <summary>Creates a session. It connects with its first request.</summary>
    /// <param name="uri">The cluster.</param>
    /// <param name="console">Provides the clock and standard error.</param>
    /// <param name="timeout">The command's timeout. If it exceeds 30 s, the session waits that long during an outage.</param>
    internal Session(DoozerUri uri, CliConsole console, TimeSpan timeout = default)
    {
        this.console = console;
        OutageTimeout = new(Math.Clamp(timeout.Ticks, DefaultOutageTimeout.Ticks, CallDeadline.MaxTimeout.Ticks));
        UsesToken = uri.Identity is { IsToken: true };
        Connection = new(uri, console);
        caller = new RawCaller(Connection, OutageTimeout, console.Time);
        Quorum = new(caller, OutageTimeout, console.Time);
    }

    internal CommandConnection Connection { get; }

    internal QuorumCheck Quorum { get; }

    /// <summary>Gets the reads of the .NET client. A request of the session must have opened the connection.</summary>
    internal ClientReads Reads => _reads ??= new(Connection, OutageTimeout);

    /// <summary>Gets or sets the name that the store records with this session's writes.</summary>
    internal string Author { get; set; } = StampText.CurrentAuthor;

    /// <summary>Gets how long a request waits while no node answers.</summary>
    internal TimeSpan OutageTimeout { get; }

    /// <summary>Gets whether the credential is an access token, whose permissions may change with each connection.</summary>
    internal bool UsesToken { get; }

    /// <summary>Prints a line on standard error for each outage that lasts.</summary>
    internal void ReportOutages()
    {
        Connection.Notice.Print = () =>
            console.WriteError($"doozer: lost the connection to {Connection.LastAddress}, reconnecting ...");
        Quorum.Lost = () => console.WriteError($"doozer: {Connection.LastAddress} cannot reach a quorum, retrying ...");
    }

    /// <summary>Connects now, so that an unreachable cluster is not reported as the timeout of a later wait.</summary>
    internal Task ConnectAsync(CancellationToken cancellationToken) =>
        Task.WhenAny(Connection.Accepted, Connection.ConnectAsync([])).Unwrap().WaitAsync(cancellationToken);

    /// <summary>Connects, and fails if the node is too old for a feature that needs transactions.</summary>
    internal async Task RequireTransactionsAsync(string feature, CancellationToken cancellationToken) =>
        _ = await TryGetReportAsync(cancellationToken) ?? throw TooOld(feature);

    /// <summary>Sends a read-only request, and retries it unchanged on other nodes until one responds.</summary>
    /// <remarks>
    /// A server error throws unless its code is <paramref name="expected"/>, such as the one for the end of a listing.
    /// </remarks>
    internal async Task<Response> ReadAsync(Request request, CancellationToken cancellationToken, int expected = 0)
    {
        Response response = await SendAsync(request, cancellationToken);
        return response.HasErrCode && response.ErrCode != expected ? throw PathErrors.From(request, response) : response;
    }

    /// <summary>Sends a request like <see cref="ReadAsync"/>, but returns every server error as a response.</summary>
    internal async Task<Response> SendAsync(Request request, CancellationToken cancellationToken)
    {
        Task<Response> call = caller.CallAsync(request, cancellationToken);
        while (WaitsForRevision(request) && !call.IsCompleted)
        {
            await ((Task)call).WaitAsync(QuorumCheck.Interval, console.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (WaitsForRevision(request) && !call.IsCompleted)
            {
                await Quorum.CheckAsync(cancellationToken);
            }
        }

        return await call;
    }

    /// <summary>Reads a file. A missing one is empty, and has the revision 0.</summary>
    internal Task<Response> GetAsync(string path, CancellationToken cancellationToken, long revision = DoozerRevision.Current) =>
        ReadAsync(CreateRead(DoozerVerb.Get, path, revision), cancellationToken);

    /// <summary>Reads the metadata of a path.</summary>
    internal Task<Response> StatAsync(string path, CancellationToken cancellationToken, long revision = DoozerRevision.Current) =>
        ReadAsync(CreateRead(DoozerVerb.Stat, path, revision), cancellationToken);

    /// <summary>Lists the files that match a glob at the current revision.</summary>
    internal async Task<List<DoozerEntry>> ListAsync(string glob, CancellationToken cancellationToken)
    {
        long revision = await GetRevisionAsync(cancellationToken);
        return await Reads.WalkAsync(glob, revision, cancellationToken).ToListAsync(cancellationToken);
    }

    /// <summary>Sends a write under the author's name. Only a transaction is repeated after a lost connection.</summary>
    internal Task<Response> WriteAsync(Request request, CancellationToken cancellationToken)
    {
        request.Author = Author;
        return ReadAsync(request, cancellationToken, expected: -1);
    }

    /// <summary>Commits a transaction, and fetches the values that its response omitted.</summary>
    /// <remarks>
    /// See <see cref="TryCommitAsync"/>. <paramref name="feature"/> is the feature to name if the node is too old.
    /// </remarks>
    internal async Task<TransactionAnswer> CommitAsync(
        TransactionCall call, string? path, CancellationToken cancellationToken, string feature = "transactions")
    {
        TransactionAnswer answer = await TryCommitAsync(call, path, cancellationToken) ?? throw TooOld(feature);
        var omitted = call.Reads.Zip(answer.Found).Where(read => read.Second is { Rev: > 0, HasValue: false });
        foreach ((string read, TransactionFound found) in omitted)
        {
            // The node omits values that would make the response too large, so they are read separately.
            found.Value = (await GetAsync(read, cancellationToken, answer.Revision)).Value;
        }

        return answer;
    }

    /// <summary>Commits a transaction exactly once, even if it is resent after a lost connection.</summary>
    /// <remarks>
    /// <paramref name="path"/> is the file to name in errors, or null if there are several. After a cancellation, the outcome
    /// is unknown.
    /// </remarks>
    /// <returns>The result, or null if the node is too old to support transactions.</returns>
    internal async Task<TransactionAnswer?> TryCommitAsync(
        TransactionCall call, string? path, CancellationToken cancellationToken)
    {
        long started = console.Time.GetTimestamp();
        while (true)
        {
            try
            {
                return await TryCommitOnceAsync(call, path, cancellationToken);
            }
            catch (ServerErrorException rejection)
                when (rejection.RetryAfterMs > 0 && console.Time.GetElapsedTime(started) < MaxRateWait)
            {
                // An operator may raise the rate meanwhile, so a long wait is split.
                TimeSpan pause = RetrySchedule.Default.Spread(Math.Min(rejection.RetryAfterMs, MaxRatePauseMs));
                await Task.Delay(pause, console.Time, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                if (cancellationToken.IsCancellationRequested)
                {
                    // The rejection explains the wait, and a timeout would not.
                    throw;
                }
            }
        }
    }

    private async Task<TransactionAnswer?> TryCommitOnceAsync(
        TransactionCall call, string? path, CancellationToken cancellationToken)
    {
        try
        {
            if (await TryGetReportAsync(cancellationToken) is not { } report)
            {
                return null;
            }

            long bytes = call.Then.Concat(call.Otherwise).Sum(write => (long)write.Value.Length);
            if (bytes > BytesMaxOf(report))
            {
                // The node would close the connection without reading the request.
                throw new CommandException($"{DescribeLimit(bytes, BytesMaxOf(report))}; nothing was changed");
            }

            call.Id = new TransactionId
            {
                Client = ByteString.CopyFrom(Guid.NewGuid().ToByteArray()),
                Since = report.AppliedSlot,
            };
            var request = new Request { Verb = DoozerVerb.Transaction, Value = call.ToByteString() };
            if (path is not null)
            {
                request.Path = path;
            }

            TransactionAnswer answer = TransactionAnswer.Parser.ParseFrom((await WriteAsync(request, cancellationToken)).Value);
            foreach (string unbound in answer.Unbound)
            {
                console.WriteWarning($"{ServerError.Printable(unbound)} was ephemeral, and this write took it from its lease; "
                    + "it now remains until it is deleted, for example with 'doozer rm'");
            }

            return answer;
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.UnknownVerb)
        {
            return null;
        }
    }

    /// <summary>Returns the store's current revision.</summary>
    internal async Task<long> GetRevisionAsync(CancellationToken cancellationToken)
    {
        Response response = await ReadAsync(new Request { Verb = DoozerVerb.Revision }, cancellationToken);
        return response.HasRev ? response.Rev : throw new CommandException("the node's answer has no revision");
    }

    /// <summary>Returns a recent report of the connected node, or null if the node lacks STATUS and thus transactions.</summary>
    internal async Task<StatusReport?> TryGetReportAsync(CancellationToken cancellationToken)
    {
        Response status = await caller.GetStatusAsync(cancellationToken);
        return status switch
        {
            { HasErrCode: false } => StatusReport.Parser.ParseFrom(status.Value),
            { ErrCode: ServerError.UnknownVerb } => null,
            _ => throw ServerError.From(new Request { Verb = DoozerVerb.Status }, status),
        };
    }

    /// <summary>Returns the connected node's notices for the operator.</summary>
    internal async Task<IReadOnlyList<string>> GetNoticesAsync(CancellationToken cancellationToken)
    {
        Response response = await ReadAsync(new Request { Verb = DoozerVerb.Status }, cancellationToken, ServerError.UnknownVerb);
        return StatusReport.Parser.ParseFrom(response.Value).Notice;
    }

    /// <summary>Returns the size limit in bytes for one value, which also applies to the total of a transaction.</summary>
    internal async Task<int> GetBytesMaxAsync(CancellationToken cancellationToken) =>
        BytesMaxOf(await TryGetReportAsync(cancellationToken) ?? new());

    /// <summary>Formats the error message for values that exceed the size limit.</summary>
    internal static string DescribeLimit(long bytes, int bytesMax) => string.Create(
        CultureInfo.InvariantCulture,
        $"the content has {bytes} bytes; at most {bytesMax} bytes are allowed per value and per transaction");

    /// <inheritdoc/>
    public void Dispose()
    {
        _reads?.Dispose();
        Connection.Dispose();
        caller.Dispose();
    }

    /// <summary>Creates the error for a feature that the node lacks.</summary>
    internal static ServerErrorException TooOld(string feature) =>
        new(ServerError.UnknownVerb, $"the node is too old for {feature}; update doozerd");

    /// <summary>Determines whether the node holds a read until it has a later revision. A long poll ends on its own.</summary>
    private bool WaitsForRevision(Request request) =>
        request.Verb is not (DoozerVerb.Follow or DoozerVerb.Set or DoozerVerb.Delete) && request.Rev > Connection.NewestRevision;

    private static Request CreateRead(int verb, string path, long revision)
    {
        var request = new Request { Verb = verb, Path = path };
        if (revision != DoozerRevision.Current)
        {
            request.Rev = revision;
        }

        return request;
    }

    private static int BytesMaxOf(StatusReport report) => report.HasMaxValueBytes ? report.MaxValueBytes : DefaultMaxValueBytes;
}
