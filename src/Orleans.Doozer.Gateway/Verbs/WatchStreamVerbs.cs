using System.Diagnostics;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Runtime.Directories;
using Orleans.Doozer.Runtime.Requests;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles WATCH and FOLLOW, which multiplex a client's watches into one stream that it reads page by page.</summary>
internal static class WatchStreamVerbs
{
    private const int NameBytes = 16;
    private const int MaxCredit = 64;
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(5);

    /// <summary>Adds patterns to the connection's stream and removes others.</summary>
    public static async Task<Response> WatchAsync(ClientRequest request)
    {
        var session = request.Session;
        if (!CallBody.TryRead(request, WatchCall.Parser, out var call, out var refusal))
        {
            return refusal;
        }

        var streams = session.Node.Streams;
        if (call.Stream.Length != NameBytes)
        {
            return ErrorResponses.Other($"a stream name must be {NameBytes} bytes long");
        }

        // Checking many patterns is slow, and the caller is the reading loop, which must continue with other requests.
        await Task.Yield();
        var answer = new WatchAnswer();
        var added = new List<WatchedGlob>();
        var stream = call.Number == 1 ? session.Watches.Open(call.Stream) : session.Watches.Find(call.Stream);
        foreach (var pattern in call.Removed)
        {
            session.Watches.Remove(pattern);
        }

        using (var work = new SlowWorkLimiter())
        {
            foreach (var pattern in call.Added)
            {
                if (work.ShouldYield)
                {
                    await work.YieldAsync(session.Aborted);
                }

                if (AdmitPattern(pattern.Glob, session) is { } reason)
                {
                    answer.Refused.Add(
                        new RefusedPattern { Glob = pattern.Glob, Reason = reason.Reason, Detail = reason.ErrDetail });
                }
                else
                {
                    added.Add(new(pattern.Glob, new(pattern.From)));
                }
            }
        }

        var changed = streams.Change(new(stream, call.Number, [.. added], [.. call.Removed]), session.Principal.Token);
        foreach (var pattern in changed.Refused)
        {
            session.Watches.Remove(pattern.Glob);
            answer.Refused.Add(new RefusedPattern { Glob = pattern.Glob, Reason = (int)pattern.Error, Detail = pattern.Detail });
        }

        return changed.Status.Error == DoozerErrorCode.None
            ? new() { Value = answer.ToByteString() }
            : PageVerbs.ToError(changed.Status);
    }

    /// <summary>Returns the stream's next changes or, for a single pattern, the next changes from a revision.</summary>
    public static async Task<Response> FollowAsync(ClientRequest request)
    {
        var session = request.Session;
        if (!CallBody.TryRead(request, FollowCall.Parser, out var call, out var refusal))
        {
            return refusal;
        }

        var wait = TimeSpan.FromMilliseconds(Math.Clamp(call.WaitMs, 0, MaxWait.TotalMilliseconds));
        if (call.Alone is not { } alone)
        {
            var streams = session.Node.Streams;
            var stream = session.Watches.Find(call.Stream);
            if (stream == Guid.Empty)
            {
                return ErrorResponses.Of(DoozerErrorCode.Unavailable, "this connection has no such watch stream; open a new one");
            }

            // The request keeps its slot, because no watch accounts for it. A client needs only one at a time. It starts
            // on the reading loop, which a scan of the history leaves after one time slice.
            var last = await ReadPagesAsync(request, new(stream, wait, call.Limit), CreateSink(request, call.Credit));
            if (last.Events is [{ Revision: var first }, ..])
            {
                request.Undo = () => streams.Rewind(stream, first);
            }

            return Answer(request, last);
        }

        if (!GlobArgument.TryParse(alone.Glob, out var glob, out refusal))
        {
            return refusal;
        }

        if (session.Principal.AuthorizeRead(glob)?.ToResponse() is { } denied)
        {
            return denied;
        }

        request.MarkWaiting(alone.Glob);
        await Task.Yield();
        var poll = new WatchRequest(alone.Glob, new(alone.From), wait, call.Limit) { IncludesPurged = call.Purged };
        var reply = await session.Node.WatchAsync(new(session.Principal.Token), poll, session.InputClosed);
        return Answer(
            request, new(reply.Status, reply.Events, reply.Next, Changes: 0) { CompleteThrough = reply.CompleteThrough });
    }

    /// <summary>
    /// Pushes a stream's pages, and returns the last one. The wait applies to each page, but a page does not restart the timer.
    /// When the timer fires, the request instead waits for the remainder.
    /// </summary>
    private static async Task<WatchStreamReply> ReadPagesAsync(ClientRequest request, WatchStreamRequest poll, PageSink? sink)
    {
        var session = request.Session;
        var remaining = poll.MaxWait;
        while (true)
        {
            var pushed = request.Pushed;
            var last = await session.Node.Streams.FollowAsync(poll with { MaxWait = remaining }, sink, session.InputClosed);
            var hasTimedOut = last is { Events: [], Status.Error: DoozerErrorCode.None };
            remaining = poll.MaxWait - Stopwatch.GetElapsedTime(request.PushedAt);
            if (!hasTimedOut || request.Pushed == pushed || remaining <= TimeSpan.Zero)
            {
                return last;
            }
        }
    }

    /// <summary>Returns the sink that pushes small pages within the client's credit, or null if none may be pushed.</summary>
    private static PageSink? CreateSink(ClientRequest request, int credit)
    {
        // Until a majority has confirmed the token, its gate must check each page, and it sees only a request's last response.
        if (credit <= 0 || request.Session.UnconfirmedToken is not null)
        {
            return null;
        }

        var encoder = request.Session.Guards.Pages;
        return page => request.Pushed < Math.Min(credit, MaxCredit)
            && encoder.EncodeIfSmall(page) is { } response
            && request.TryPush(response);
    }

    private static Response? AdmitPattern(string pattern, Session session)
    {
        if (!GlobArgument.TryParse(pattern, out var glob, out var refusal))
        {
            return refusal;
        }

        if (session.Principal.AuthorizeRead(glob)?.ToResponse() is { } denied)
        {
            return denied;
        }

        return session.Watches.TryAdd(pattern)
            ? null
            : ErrorResponses.LimitExceeded(
                "too many watches for this address or access token; "
                + $"each pattern counts as one, plus one per {ClientRequest.PatternCharsPerCost} characters");
    }

    private static Response Answer(ClientRequest request, WatchStreamReply page)
    {
        if (page.Status.Error != DoozerErrorCode.None)
        {
            return PageVerbs.ToError(page.Status);
        }

        return request.Session.Guards.Pages.EncodeIfSmall(page)
            ?? request.Answer(page.Next.Value - 1, PageEncoder.ToMessage(page));
    }
}
