using Google.Protobuf;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Grains;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Gateway.Verbs;

/// <summary>Handles READ, which offers the same paged reads that Orleans clients use.</summary>
internal static class PageVerbs
{
    // One name suffices for a refusal, and this many of the longest paths fit into a response.
    private const int SecretsMax = 200;

    /// <summary>Returns whether a READ is served from the local replica.</summary>
    public static bool IsLocal(ClientRequest request) =>
        CallBody.TryRead(request, ReadCall.Parser, out var call, out _)
        && (ReadConsistency)call.Consistency is ReadConsistency.Local or ReadConsistency.At;

    /// <summary>Reads files, directory entries or the metadata of a path.</summary>
    public static async Task<Response> ReadAsync(ClientRequest request)
    {
        var session = request.Session;
        if (!CallBody.TryRead(request, ReadCall.Parser, out var call, out var refusal))
        {
            return refusal;
        }

        // A token that may not list all leases may still list its own.
        var listsLeases = call is { Kind: ReadKind.Files, Path: LeaseOwners.All };
        var owner = listsLeases && session.Principal.AuthorizeRead(Glob.Parse(call.Path)) is not null
            ? session.Principal.Token
            : null;
        var problem = Authorize(call, session.Principal, owner);
        if (problem is not null && !ReadsParent(call, session.Principal))
        {
            return problem;
        }

        var read = new DoozerRead((ReadConsistency)call.Consistency, new(call.Revision));
        if (read.Consistency is ReadConsistency.At or ReadConsistency.AtLeast && read.Revision > session.Node.Current.Revision)
        {
            // If such reads kept their slots, they could block the write that they wait for.
            request.MarkWaiting(1);
        }

        if (call is { Kind: ReadKind.Names, Limit: not 1 }
            or { Kind: ReadKind.Files or ReadKind.RevisionAtTime or ReadKind.Splits })
        {
            // A page may be slow, and the caller is the reading loop, which must continue with other requests.
            await Task.Yield();
        }

        var path = new PathRequest(
            call.Path, read, call.HasAfter ? call.After : null, call.Limit, call.HasBefore ? call.Before : null);
        if (problem is not null)
        {
            var (status, permitted) = await ParentVerbs.ReadAsync(session, path, isStat: call.Kind == ReadKind.Stat);
            return Answer(request, status, permitted);
        }

        switch (call.Kind)
        {
            case ReadKind.File:
                var file = await session.Reads.GetAsync(path, session.Aborted);
                return Answer(request, file.Status, ToAnswer(file.Entry is null ? [] : [file.Entry], more: false));
            case ReadKind.Stat:
                var stat = await session.Reads.StatAsync(path, session.Aborted);
                var metadata = new ReadAnswer { Rev = stat.Stat.Revision.Value, Len = stat.Stat.Length };
                return Answer(request, stat.Status, metadata.With(stat.Stat));
            case ReadKind.Names:
                var waitMs = call.WaitMs > 0 && request.TryMarkWaiting(1) ? call.WaitMs : 0;
                var names = await session.Reads.ListAsync(
                    new(session.Principal.Token), path with { WaitMs = waitMs }, session.Aborted);
                return Answer(request, names.Status, ToAnswer(names));
            case ReadKind.Files:
                var walk = new WalkRequest(call.Path, read, path.After, call.Limit);
                var files = owner is null
                    ? await session.Reads.WalkAsync(walk, session.Aborted)
                    : await LeaseOwners.ListAsync(session.Reads, walk, owner, session.Aborted);
                return Answer(request, files.Status, ToAnswer(files.Entries, files.More));
            case ReadKind.RevisionAtTime:
                var found = await session.Reads.FindRevisionAsync(Glob.Parse(call.Path), call.TimeMs, session.Aborted);
                return Answer(request, found, new());
            case ReadKind.Splits:
                var position = await session.Reads.PositionAsync(read, session.Aborted);
                return position.Error == DoozerErrorCode.None
                    ? Answer(request, position, ExamineRollback(session, call.Path, new(call.Target)))
                    : ToError(position);
            default:
                return Answer(request, await session.Reads.PositionAsync(read, session.Aborted), new());
        }
    }

    /// <summary>Validates and authorizes a read. Returns the error response, or null if the read is allowed.</summary>
    private static Response? Authorize(ReadCall call, Principal principal, string? owner) => call.Kind switch
    {
        _ when !Enum.IsDefined((ReadConsistency)call.Consistency) => Unsupported(),
        ReadKind.File or ReadKind.Stat => principal.AuthorizeRead(call.Path)?.ToResponse(),
        ReadKind.Names => principal.AuthorizeList(call.Path)?.ToResponse(),
        ReadKind.Files when owner is not null => null,
        ReadKind.Files or ReadKind.RevisionAtTime => GlobArgument.TryParse(call.Path, out var files, out var refusal)
            ? principal.AuthorizeRead(files)?.ToResponse()
            : refusal,
        ReadKind.Position => null,
        ReadKind.Splits => AuthorizeFileOrDirectory(call.Path, principal) ?? ValidateSplits(call),
        _ => Unsupported(),
    };

    /// <summary>Requires permission to read a file or all files of a directory, as its rollback does.</summary>
    private static Response? AuthorizeFileOrDirectory(string path, Principal principal)
    {
        if (principal.AuthorizeRead(path) is null)
        {
            return null;
        }

        return GlobArgument.TryParse(DoozerPath.Combine(path, "**"), out var files, out var refusal)
            ? principal.AuthorizeRead(files)?.ToResponse()
            : refusal;
    }

    private static Response? ValidateSplits(ReadCall call)
    {
        if (DoozerPath.Describe(call.Path) is { } problem)
        {
            return ToError(new(DoozerErrorCode.BadPath, problem, default, 0));
        }

        return call.Target is < 1 or long.MaxValue
            ? ErrorResponses.Of(DoozerErrorCode.Other, $"the target {call.Target} is not a revision")
            : null;
    }

    /// <summary>Determines whether a denied read can be answered with the part of a directory that a token may see.</summary>
    private static bool ReadsParent(ReadCall call, Principal principal) =>
        call.Kind is ReadKind.Stat or ReadKind.Names
        && Enum.IsDefined((ReadConsistency)call.Consistency)
        && principal.MayReadBelow(call.Path);

    private static Response Unsupported() =>
        ErrorResponses.Other("this node's version does not support this kind of READ; upgrade the nodes first");

    /// <summary>Converts a file to its wire format for READ and FOLLOW.</summary>
    public static FileState ToState(DoozerEntry file) =>
        new FileState { Path = file.Path, Value = UnsafeByteOperations.UnsafeWrap(file.Value), Rev = file.Revision.Value }
            .With(file.Time, file.Author).WithLease(file.Lease);

    private static ReadAnswer ToAnswer(ListReply list)
    {
        var answer = new ReadAnswer { Names = { list.Names }, More = list.More };
        if (list.BeforeExists)
        {
            answer.BeforeExists = true;
        }

        return answer;
    }

    private static ReadAnswer ExamineRollback(Session session, string path, Revision target)
    {
        var splits = TransactionSplits.Find(session.Node.History, [path], target);
        var secrets = DeletedSecrets.Find(session.Node.History, session.Node.Current, [path], target)
            .Where(file => session.Principal.AuthorizeRead(file) is null);
        return new()
        {
            Complete = splits.IsComplete,
            BeforeTransaction = splits.BeforeTransaction?.Value ?? 0,
            CommonParent = splits.CommonParent ?? "",
            RisksUniqueKey = UniqueKeyRisk.Exists(session.Node.History, session.Node.Current, [path], target),
            Names = { secrets.Take(SecretsMax) },
        };
    }

    private static ReadAnswer ToAnswer(DoozerEntry[] files, bool more)
    {
        var answer = new ReadAnswer { More = more };
        answer.Files.AddRange(files.Select(ToState));
        return answer;
    }

    private static Response Answer(ClientRequest request, ReadStatus status, ReadAnswer answer)
    {
        if (status.Error != DoozerErrorCode.None)
        {
            return ToError(status);
        }

        (answer.Revision, answer.Position) = (status.Revision.Value, status.Position);
        return request.Answer(status.Revision.Value, answer);
    }

    /// <summary>Converts a failed read's status to an error response that includes the store's detail text.</summary>
    public static Response ToError(ReadStatus status)
    {
        var refusal = ErrorResponses.Of(status.Error, status.Detail);
        if (!refusal.HasErrDetail && status.Detail is { } detail)
        {
            refusal.ErrDetail = detail;
        }

        return refusal;
    }
}
