using System.Globalization;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Calls;

/// <summary>
/// The requests of one command. Files are read and written with <see cref="Client"/>. The other members send the verbs that the
/// client lacks.
/// </summary>
internal sealed class Session : IDisposable
{
    /// <summary>The nodes' default limit for the size of a value, in bytes.</summary>
    internal const int DefaultMaxValueBytes = 1 << 20;

    private static readonly TimeSpan DefaultOutageTimeout = TimeSpan.FromSeconds(30);
    private readonly CliConsole console;
    private readonly RawCaller caller;
    private readonly RevisionReads _revisionReads;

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
        _revisionReads = new(caller, Connection, Quorum, OutageTimeout, console.Time);
        Channel = new(this, console);
    }

    internal TimeProvider Time => console.Time;

    internal CommandConnection Connection { get; }

    internal QuorumCheck Quorum { get; }

    internal SessionChannel Channel { get; }

    /// <summary>Gets the .NET client, which throws a <see cref="CommandException"/> for every failure.</summary>
    internal IDoozer Client => Channel.Client;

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
    internal Task<Response> SendAsync(Request request, CancellationToken cancellationToken)
    {
        if (RawCaller.IsWrite(request))
        {
            request.Author = Author;
        }

        return RevisionReads.Includes(request)
            ? _revisionReads.SendAsync(request, cancellationToken)
            : caller.CallAsync(request, cancellationToken);
    }

    /// <summary>Commits a transaction whose errors concern one file. They then name that file, which the node does not.</summary>
    internal async Task<TransactionResult> CommitAsync(
        string path, DoozerTransaction transaction, CancellationToken cancellationToken)
    {
        try
        {
            return await Client.CommitAsync(transaction, null, cancellationToken);
        }
        catch (ServerErrorException error) when (error.Response is { } response)
        {
            throw PathErrors.From(new Request { Verb = DoozerVerb.Transaction, Path = path }, response);
        }
    }

    /// <summary>Sends a write of the original protocol. It is not repeated after a lost connection.</summary>
    internal Task<Response> WriteAsync(Request request, CancellationToken cancellationToken) =>
        ReadAsync(request, cancellationToken, expected: -1);

    /// <summary>Returns the read at a revision. As in the original Doozer, a revision of 0 or less means 1.</summary>
    internal static DoozerRead At(long revision) => DoozerRead.At(new(Math.Max(revision, 1)));

    /// <summary>Returns the store's current revision.</summary>
    internal async Task<long> GetRevisionAsync(CancellationToken cancellationToken) =>
        (await Client.RevisionAsync(default, cancellationToken)).Value;

    /// <summary>Returns the metadata of a path, or null if the node refuses, for example because a token is limited.</summary>
    internal async Task<DoozerStat?> TryStatAsync(string path, CancellationToken cancellationToken)
    {
        try
        {
            return await Client.StatAsync(path, default, cancellationToken);
        }
        catch (ServerErrorException)
        {
            return null;
        }
    }

    /// <summary>Lists the files that match a glob at the current revision.</summary>
    internal async Task<List<DoozerEntry>> ListAsync(string glob, CancellationToken cancellationToken)
    {
        // The original doozerd answers a walk without a revision from several revisions.
        long revision = await GetRevisionAsync(cancellationToken);
        return await Client.WalkAsync(glob, At(revision), cancellationToken).ToListAsync(cancellationToken);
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

    /// <summary>Returns the size limit that a report states, or the default.</summary>
    internal static int BytesMaxOf(StatusReport report) => report.HasMaxValueBytes ? report.MaxValueBytes : DefaultMaxValueBytes;

    /// <summary>Formats the error message for values that exceed the size limit.</summary>
    internal static string DescribeLimit(long bytes, int bytesMax) => string.Create(
        CultureInfo.InvariantCulture,
        $"the content has {bytes} bytes; at most {bytesMax} bytes are allowed per value and per transaction");

    /// <inheritdoc/>
    public void Dispose()
    {
        Connection.Dispose();
        caller.Dispose();
    }

    /// <summary>Creates the error for a feature that the node lacks.</summary>
    internal static ServerErrorException TooOld(string feature) =>
        new(ServerError.UnknownVerb, $"the node is too old for {feature}; update doozerd");
}
