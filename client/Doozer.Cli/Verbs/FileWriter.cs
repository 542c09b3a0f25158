using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary>Changes one file if it has exactly the expected revision. Otherwise, the error describes its actual state.</summary>
internal sealed class FileWriter(Session session)
{
    /// <summary>Writes a file. After a cancellation, the outcome is unknown.</summary>
    /// <remarks>
    /// <paramref name="expected"/> is a revision, <see cref="DoozerRevision.Missing"/> or <see cref="DoozerRevision.Any"/>.
    /// </remarks>
    /// <returns>The new revision.</returns>
    internal Task<long> SetAsync(string path, ByteString value, long expected, CancellationToken cancellationToken) =>
        WriteAsync(new TransactionWrite { Kind = (int)WriteKind.Set, Path = path, Value = value }, expected, cancellationToken);

    /// <summary>Writes a file like <see cref="SetAsync"/>. The store deletes it after a time.</summary>
    internal async Task<long> SetExpiringAsync(
        string path, ByteString value, long expected, TimeSpan ttl, CancellationToken cancellationToken)
    {
        long lease = LeaseId.ExpiringAfter(ttl).Value;
        var write = new TransactionWrite { Kind = (int)WriteKind.Set, Path = path, Value = value, Lease = lease };
        try
        {
            return await WriteAsync(write, expected, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.Reason == (int)DoozerErrorCode.LeaseEnded)
        {
            throw new CommandException(Expiry.Unsupported);
        }
    }

    /// <summary>Deletes a file.</summary>
    internal Task DeleteAsync(string path, long expected, CancellationToken cancellationToken) =>
        WriteAsync(new TransactionWrite { Kind = (int)WriteKind.Delete, Path = path }, expected, cancellationToken);

    /// <summary>Fails like <see cref="SetAsync"/> if a file does not have the expected revision, but writes nothing.</summary>
    internal async Task RequireRevisionAsync(string path, long expected, CancellationToken cancellationToken)
    {
        if (expected == DoozerRevision.Any)
        {
            return;
        }

        long revision = await session.GetRevisionAsync(cancellationToken);
        if ((await session.StatAsync(path, cancellationToken, revision)).Rev != expected)
        {
            throw await ExplainAsync(new() { Kind = (int)WriteKind.Set, Path = path }, expected, revision, cancellationToken);
        }
    }

    private async Task<long> WriteAsync(TransactionWrite write, long expected, CancellationToken cancellationToken)
    {
        var call = new TransactionCall { Then = { write } };
        if (expected != DoozerRevision.Any)
        {
            call.Compares.Add(new TransactionCompare { Path = write.Path, Kind = (int)CompareKind.At, Revision = expected });
        }

        if (await session.TryCommitAsync(call, write.Path, cancellationToken) is not { } answer)
        {
            return await WriteToOldNodeAsync(write, expected, cancellationToken);
        }

        return answer.Succeeded ? answer.Revision : throw await ExplainAsync(write, expected, answer.Revision, cancellationToken);
    }

    /// <summary>Writes without a transaction. doozerd 0.9 checks only that the file is not newer than expected.</summary>
    private async Task<long> WriteToOldNodeAsync(TransactionWrite write, long expected, CancellationToken cancellationToken)
    {
        if (write.HasLease)
        {
            throw Session.TooOld("expiring files");
        }

        var request = new Request
        {
            Verb = write.Kind == (int)WriteKind.Set ? DoozerVerb.Set : DoozerVerb.Delete,
            Path = write.Path,
            Rev = expected,
        };
        if (write.HasValue)
        {
            request.Value = write.Value;
        }

        try
        {
            return (await session.WriteAsync(request, cancellationToken)).Rev;
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.RevisionMismatch)
        {
            long revision = await session.GetRevisionAsync(cancellationToken);
            throw await ExplainAsync(write, expected, revision, cancellationToken);
        }
    }

    /// <summary>Creates the error for a rejected write from the state of the path at that revision.</summary>
    private async Task<CommandException> ExplainAsync(
        TransactionWrite write, long expected, long revision, CancellationToken cancellationToken)
    {
        var request = new Request { Verb = DoozerVerb.Stat, Path = write.Path, Rev = revision };
        long found = (await session.ReadAsync(request, cancellationToken)).Rev;
        string remedy = write.Kind == (int)WriteKind.Set ? "; to create it, give 0 as its revision" : "";
        return found switch
        {
            DoozerRevision.Directory => ServerError.From(request, new Response { ErrCode = ServerError.IsDirectory }),
            DoozerRevision.Missing => new ExitException($"{write.Path} does not exist{remedy}", ExitCode.RevisionMismatch),
            _ when expected == DoozerRevision.Missing =>
                new ExitException($"{write.Path} already exists, at revision {found}", ExitCode.RevisionMismatch),
            _ => new ExitException($"{write.Path} is at revision {found}, not {expected}", ExitCode.RevisionMismatch),
        };
    }
}
