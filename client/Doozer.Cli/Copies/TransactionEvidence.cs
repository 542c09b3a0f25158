using Doozer.Cli.Calls;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Copies;

/// <summary>
/// Finds out whether an earlier revision is inside a transaction. Only the history proves that; for a revision that has left it,
/// times and authors allow a guess.
/// </summary>
internal sealed class TransactionEvidence(VerbContext context, Session session)
{
    /// <summary>Asks the node which transactions a path's rollback would split, and which secrets it would expose.</summary>
    internal async Task<ReadAnswer> ExamineAsync(
        string path, long revision, ReadConsistency consistency, CancellationToken cancellationToken)
    {
        var call = new ReadCall { Kind = ReadKind.Splits, Path = path, Target = revision, Consistency = (int)consistency };
        var request = new Request { Verb = DoozerVerb.Read, Value = call.ToByteString() };
        Response response = await session.SendAsync(request, cancellationToken);
        if (response is { ErrCode: ServerError.Other, HasReason: false } or { Reason: (int)DoozerErrorCode.AccessDenied })
        {
            // A node that has not been upgraded yet does not know this kind, and a token may cover only a part of the path.
            return new();
        }

        return response.HasErrCode ? throw ServerError.From(request, response) : ReadAnswer.Parser.ParseFrom(response.Value);
    }

    /// <summary>Warns if a copy at a revision that has left the history seems to have a part of a transaction.</summary>
    internal async Task WarnOfPartialCopyAsync(string glob, CancellationToken cancellationToken)
    {
        long revision = context.Options.Revision;
        if (revision <= 0 || !Glob.TryParse(glob, out Glob? files) || !DoozerPath.IsValid(files.Scope))
        {
            return;
        }

        // A copy at a revision works without a quorum, so these reads are local too.
        ReadAnswer answer = await ExamineAsync(files.Scope, revision, ReadConsistency.Local, cancellationToken);
        if (!answer.Complete && answer.Revision > revision)
        {
            await WarnIfInsideAsync(glob, revision, answer.Revision, "copied", cancellationToken);
        }
    }

    /// <summary>Warns if times and authors suggest that a revision divides a transaction's changes to some files.</summary>
    internal async Task WarnIfInsideAsync(string glob, long revision, long now, string effect, CancellationToken cancellationToken)
    {
        var request = new Request
        {
            Verb = DoozerVerb.History,
            Path = glob,
            Rev = Math.Min(now, revision + DoozerTransaction.MaxParts),
            Offset = DoozerTransaction.MaxParts + 1,
        };
        Response response = await session.SendAsync(request, cancellationToken);
        if (response.HasErrCode)
        {
            // A token may roll back its own files without permission to read the history of the whole directory.
            return;
        }

        IList<HistoryChange> newestFirst = HistoryAnswer.Parser.ParseFrom(response.Value).Changes;
        HistoryChange? kept = newestFirst.FirstOrDefault(change => change.Rev <= revision);
        HistoryChange? later = newestFirst.LastOrDefault(change => change.Rev > revision);
        if (kept is not null && later is not null
            && new ChangeStamp(kept.TimeMs, kept.Author).SharesTransactionWith(new(later.TimeMs, later.Author)))
        {
            context.Console.WriteWarning(
                $"revision {revision} seems to be inside a transaction, so only a part of that is {effect}; "
                + "in 'doozer log', choose the last of the changes that have the same time");
        }
    }
}
