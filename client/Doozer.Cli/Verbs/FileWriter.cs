using Doozer.Cli.Calls;
using Google.Protobuf;
using Orleans.Doozer;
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
    internal Task<long> SetAsync(string path, ReadOnlyMemory<byte> value, long expected, CancellationToken cancellationToken) =>
        WriteAsync(new(WriteKind.Set, path, value), expected, cancellationToken);

    /// <summary>Writes a file like <see cref="SetAsync"/>. The store deletes it after a time.</summary>
    internal async Task<long> SetExpiringAsync(
        string path, ReadOnlyMemory<byte> value, long expected, TimeSpan ttl, CancellationToken cancellationToken)
    {
        try
        {
            return await WriteAsync(new(WriteKind.Set, path, value, LeaseId.ExpiringAfter(ttl)), expected, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.Reason == (int)DoozerErrorCode.LeaseEnded)
        {
            throw new CommandException(Expiry.Unsupported);
        }
    }

    /// <summary>Writes a file's value again, and keeps its lease or deadline.</summary>
    internal async Task RewriteAsync(DoozerEntry file, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(new(WriteKind.Set, file.Path, file.Value, new(file.Lease)), file.Revision.Value, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.Reason == (int)DoozerErrorCode.LeaseEnded)
        {
            throw new ExitException($"{file.Path} has expired; nothing was changed", ExitCode.RevisionMismatch);
        }
    }

    /// <summary>Deletes a file.</summary>
    internal Task DeleteAsync(string path, long expected, CancellationToken cancellationToken) =>
        WriteAsync(new(WriteKind.Delete, path), expected, cancellationToken);

    /// <summary>Fails like <see cref="SetAsync"/> if a file does not have the expected revision, but writes nothing.</summary>
    internal async Task RequireRevisionAsync(string path, long expected, CancellationToken cancellationToken)
    {
        if (expected == DoozerRevision.Any)
        {
            return;
        }

        long revision = await session.GetRevisionAsync(cancellationToken);
        if ((await session.Client.StatAsync(path, Session.At(revision), cancellationToken)).Revision.Value != expected)
        {
            throw await ExplainAsync(new(WriteKind.Set, path), expected, revision, cancellationToken);
        }
    }

    private async Task<long> WriteAsync(DoozerWrite write, long expected, CancellationToken cancellationToken)
    {
        TransactionResult result;
        try
        {
            var transaction = DoozerTransaction.OfOne(write, new(expected), CompareKind.At);
            result = await session.CommitAsync(write.Path, transaction, cancellationToken);
        }
        catch (ServerErrorException exception) when (exception.Code == ServerError.UnknownVerb)
        {
            return await WriteToOldNodeAsync(write, expected, cancellationToken);
        }

        long revision = result.Revision.Value;
        return result.Succeeded ? revision : throw await ExplainAsync(write, expected, revision, cancellationToken);
    }

    /// <summary>Writes without a transaction. doozerd 0.9 checks only that the file is not newer than expected.</summary>
    private async Task<long> WriteToOldNodeAsync(DoozerWrite write, long expected, CancellationToken cancellationToken)
    {
        if (write.Lease != default)
        {
            throw Session.TooOld("expiring files");
        }

        var request = new Request
        {
            Verb = write.Kind == WriteKind.Set ? DoozerVerb.Set : DoozerVerb.Delete,
            Path = write.Path,
            Rev = expected,
        };
        if (write.Kind == WriteKind.Set)
        {
            request.Value = UnsafeByteOperations.UnsafeWrap(write.Value);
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
        DoozerWrite write, long expected, long revision, CancellationToken cancellationToken)
    {
        long found = (await session.Client.StatAsync(write.Path, Session.At(revision), cancellationToken)).Revision.Value;
        string remedy = write.Kind == WriteKind.Set ? "; to create it, give 0 as its revision" : "";
        return found switch
        {
            DoozerRevision.Directory =>
                ServerError.From(new() { Path = write.Path }, new() { ErrCode = ServerError.IsDirectory }),
            DoozerRevision.Missing => new ExitException($"{write.Path} does not exist{remedy}", ExitCode.RevisionMismatch),
            _ when expected == DoozerRevision.Missing =>
                new ExitException($"{write.Path} already exists, at revision {found}", ExitCode.RevisionMismatch),
            _ => new ExitException($"{write.Path} is at revision {found}, not {expected}", ExitCode.RevisionMismatch),
        };
    }
}
