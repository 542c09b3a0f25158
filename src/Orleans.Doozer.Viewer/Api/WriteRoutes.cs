using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Operations.Writes;
using Orleans.Doozer.Runtime.Access;
using Orleans.Doozer.Viewer.Access;

namespace Orleans.Doozer.Viewer.Api;

/// <summary>The routes that change one file or several atomically. Every write is conditional on a revision.</summary>
internal sealed class WriteRoutes(ViewerNode node)
{
    /// <summary>Each change uses two parts of a transaction: a condition and a write.</summary>
    public const int ChangesMax = DoozerTransaction.MaxParts / 2;

    public void Map(IEndpointRouteBuilder routes)
    {
        routes.MapPut("/api/file", PutAsync).WithMetadata(AccessRequirement.WriteFiles, StrictInput.ReadsBody);
        routes.MapPut("/api/raw", PutRawAsync).WithMetadata(AccessRequirement.WriteFiles, StrictInput.ReadsBody);
        routes.MapDelete("/api/file", DeleteAsync).WithMetadata(AccessRequirement.WriteFiles);
        routes.MapPost("/api/transaction", CommitAsync).WithMetadata(AccessRequirement.WriteFiles, StrictInput.ReadsBody);
        routes.MapPost("/api/restore", RestoreAsync).WithMetadata(AccessRequirement.WriteFiles, StrictInput.ReadsBody);
    }

    private async Task PutAsync(HttpContext context, string? path)
    {
        var serving = node.Require(context);
        var file = StoreReader.RequirePath(serving, path);
        RequireWholeValue(context.Request);
        var body = await ViewerJson.ReadAsync(context.Request, ViewerJson.Shapes.WriteBody);
        if (body.Encoding is null || body.Value is null)
        {
            throw ViewerException.BadRequest("encoding and value must be strings; an empty file has the value \"\"");
        }

        var value = ValuePreview.Parse(body.Encoding, body.Value);
        var change = new FileChange(file, body.Revision, value, LeaseRoutes.Choose(body.Lease, body.Ttl));
        if (body.Edit == true)
        {
            // The user has asked for a write, so that denial comes first.
            var write = new DoozerTransaction([], [new(WriteKind.Set, file)], []);
            TokenAuthorization.Require(TokenAuthorization.CallerOf(context).Token?.Authorize(write, []));
            context.RequireRead(file);
            var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
            if (change.Lease.IsNone && view.GetEntry(file) is { } edited && edited.Revision.Value == body.Revision
                && !IsCleared(edited))
            {
                // A file's lease changes only with its revision, which the write compares. A tombstone's deadline is not kept,
                // because it would delete the new state.
                change = change with { Lease = view.LeaseOf(file) };
            }
        }

        await CheckAsync(context, serving, [change], body.Force);
        await WriteAsync(context, serving, change);
    }

    private async Task PutRawAsync(HttpContext context, string? path, long? revision, string? lease, double? ttl, bool? force)
    {
        var serving = node.Require(context);
        var file = StoreReader.RequirePath(serving, path);
        RequireWholeValue(context.Request);
        var expected = revision ?? throw ViewerException.BadRequest(
            "the parameter revision is missing; send the file's current revision, or 0 to create it");
        using var value = new MemoryStream();
        await context.Request.Body.CopyToAsync(value, context.RequestAborted);
        var content = value.GetBuffer().AsMemory(0, (int)value.Length);
        var change = new FileChange(file, expected, content, LeaseRoutes.Choose(lease, ttl));
        await CheckAsync(context, serving, [change], force);
        await WriteAsync(context, serving, change);
    }

    private async Task DeleteAsync(HttpContext context, string? path, long? revision)
    {
        var serving = node.Require(context);
        var file = StoreReader.RequirePath(serving, path);
        if (revision is not > 0)
        {
            throw ViewerException.BadRequest("the parameter revision is missing; send the file's current revision");
        }

        await WriteAsync(context, serving, new(file, revision.Value, null));
    }

    private static async Task WriteAsync(HttpContext context, ServingNode serving, FileChange change)
    {
        RequireValidRevision(change.Revision);
        if (await StoreWriter.WriteAsync(context, serving, [change], []) is { } revision)
        {
            await AnswerAsync(context, revision);
            return;
        }

        var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        var stat = view.Stat(change.Path);
        var message = stat.IsDirectory ? $"{change.Path} is a directory now; nothing was changed"
            : stat.IsFile ? $"revision conflict: {change.Path} is now at revision {stat.Revision}; nothing was changed"
            : $"{change.Path} does not exist, or is below a file; nothing was changed";
        await ErrorWriter.WriteAsync(
            context, ViewerException.Conflict(message), StoreReader.FindFile(view, change.Path), stat.IsDirectory ? true : null);
    }

    private async Task CommitAsync(HttpContext context)
    {
        var serving = node.Require(context);
        var body = await ViewerJson.ReadAsync(context.Request, ViewerJson.Shapes.TransactionBody);
        var changes = (body.Changes ?? throw ViewerException.BadRequest("changes must be a list"))
            .Select(change => Parse(serving, change))
            .ToList();
        var checks = (body.Checks ?? [])
            .Select(check => (StoreReader.RequirePath(serving, check?.Path), check!.Revision))
            .ToList();
        if (changes.Count == 0 || (2 * changes.Count) + checks.Count > DoozerTransaction.MaxParts)
        {
            throw ViewerException.BadRequest($"a transaction has 1 to {ChangesMax} changes; two checks count as one change");
        }

        checks.ForEach(static check => RequireValidRevision(check.Revision));
        await CheckAsync(context, serving, changes, body.Force);
        await WriteAllAsync(context, serving, StoreWriter.ToTransaction(changes, checks));
    }

    /// <summary>Applies the <see cref="WriteChecks"/>. A caller who may not write the files learns only that.</summary>
    private static async Task CheckAsync(HttpContext context, ServingNode serving, List<FileChange> changes, bool? force)
    {
        if (force == true || !context.MayWrite(changes.Select(static change => change.Path)))
        {
            return;
        }

        // The local state is enough for a file whose expected revision it has, but not for the other spellings of a setting.
        var view = serving.Store.Current;
        if (changes.Exists(change => change.Revision > view.Revision.Value || SettingSpellings.FindGlob(change.Path) is not null))
        {
            view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        }

        WriteChecks.Require(context, view, changes);
    }

    private static FileChange Parse(ServingNode serving, ChangeBody? change)
    {
        var path = StoreReader.RequirePath(serving, change?.Path);
        RequireValidRevision(change!.Revision);
        if (change.Delete == true ? change.Value is not null || change.Revision == 0 : change.Value is null)
        {
            throw ViewerException.BadRequest(
                $"the change of {path} must have a value, or \"delete\":true and the revision that it deletes");
        }

        if (change is { Delete: true, Ttl: not null } or { Delete: true, Lease: not null })
        {
            throw ViewerException.BadRequest($"the deletion of {path} cannot have a ttl or a lease; leave that out");
        }

        // The cast is required: a null array would convert to an empty value, and the file would be set instead of deleted.
        var value = change.Value is null
            ? (ReadOnlyMemory<byte>?)null
            : ValuePreview.Parse(change.Encoding ?? "text", change.Value);
        return new(path, change.Revision, value, LeaseRoutes.Choose(change.Lease, change.Ttl));
    }

    /// <summary>Restores files to their values at a revision, and deletes those that did not exist then.</summary>
    private async Task RestoreAsync(HttpContext context)
    {
        var serving = node.Require(context);
        var body = await ViewerJson.ReadAsync(context.Request, ViewerJson.Shapes.RestoreBody);
        if (body.Files is not { Length: > 0 and <= ChangesMax } files)
        {
            throw new ViewerException(
                StatusCodes.Status413PayloadTooLarge,
                "limit",
                $"one transaction restores 1 to {ChangesMax} files; choose a smaller directory");
        }

        var view = serving.Store.Current;
        if (body.Revision > view.Revision.Value || files.Any(file => file?.Revision > view.Revision.Value))
        {
            // A revision may come from a node that is ahead of this one.
            view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        }

        var now = context.RequestServices.GetRequiredService<TimeProvider>().GetUtcNow();
        var changes = new List<RollbackChange>();
        foreach (var file in files)
        {
            var path = StoreReader.RequirePath(serving, file?.Path);
            RequireValidRevision(file!.Revision);
            context.RequireRead(path);
            var (previous, lease) = await StoreReader.FindStateAsync(serving, path, body.Revision, context.RequestAborted);
            RollbackFile? target = previous is null ? null : new(path, previous.Value, previous.Revision, lease);
            if (ControlFiles.Contains(path) || target is { IsHeld: true })
            {
                var reason = lease.IsNone ? "it is a cluster control file" : "it was ephemeral and would never expire";
                throw ViewerException.BadRequest($"cannot restore {path}: {reason}");
            }

            // As in a rollback, a state that was cleared counts as missing, and so does a file whose deadline has passed.
            if (target?.CanReturnAt(now) != true)
            {
                target = null;
            }

            // With any other revision, the transaction's condition reports a conflict.
            if (view.GetEntry(path) is { } stored && stored.Revision.Value == file.Revision
                && new RollbackFile(path, stored.Value, stored.Revision, view.LeaseOf(path)).IsHeld)
            {
                throw ViewerException.BadRequest($"cannot restore {path}: it is ephemeral now; leave it out");
            }

            if (target is null && file.Revision == 0)
            {
                throw ViewerException.NotFound($"{path} did not exist at revision {body.Revision}, and does not exist now");
            }

            RollbackFile? current = file.Revision == 0 ? null : new(path, default, new(file.Revision));
            changes.Add(new(path, current, target));
        }

        if (body.Force != true)
        {
            WriteChecks.Require(context, view, changes.ConvertAll(ToFileChange));
            RequireSafeRestore(serving, view, changes, new(body.Revision));
        }

        if (body.DryRun == true)
        {
            await TypedResults.Json(new WriteResult(view.Revision.Value), ViewerJson.Shapes.WriteResult).ExecuteAsync(context);
            return;
        }

        // Deletions come first, so that a file can replace a directory, and the reverse.
        var ordered = changes.OrderBy(static change => change.Target is not null).ToList();
        await WriteAllAsync(
            context, serving, new([.. ordered.Select(change => change.Condition)], [.. ordered.Select(change => change.Write)], []));
        if (body.Force == true)
        {
            await StoreWriter.MarkRepairAsync(context, serving, changes);
        }
    }

    private static void RequireSafeRestore(ServingNode serving, StoreView view, List<RollbackChange> changes, Revision target)
    {
        var paths = changes.ConvertAll(static change => change.Path);
        var splits = TransactionSplits.Find(serving.Store.History, paths, target);
        var refusals = RollbackRefusals.ListSplits(
            RollbackRefusals.Name(paths), target, splits.BeforeTransaction, splits.CommonParent).ToList();
        if (DeletedSecrets.Find(serving.Store.History, view, paths, target).Intersect(paths).ToList() is [_, ..] exposed)
        {
            refusals.Add(RollbackRefusals.DescribeExposure(exposed));
        }

        if (UniqueKeyRisk.Exists(serving.Store.History, view, paths, target)
            && RollbackRefusals.DescribeDuplication(changes) is { } duplication)
        {
            refusals.Add(duplication);
        }

        if (refusals.Count > 0)
        {
            throw ViewerException.NeedsForce(refusals);
        }
    }

    private static FileChange ToFileChange(RollbackChange change) =>
        new(change.Path, change.Current?.Revision.Value ?? 0, change.Target?.Value);

    private static bool IsCleared(DoozerEntry? file) =>
        file is not null && OrleansFiles.IsLeftByClear(file.Path, file.Value.Span);

    private static async Task WriteAllAsync(HttpContext context, ServingNode serving, DoozerTransaction transaction)
    {
        if (await StoreWriter.WriteAsync(context, serving, transaction) is { } revision)
        {
            await AnswerAsync(context, revision);
            return;
        }

        var view = await serving.Store.ReadAsync(DoozerRead.Linearizable, context.RequestAborted);
        var conflicts = transaction.If
            .Where(expected => view.Stat(expected.Path).Revision != expected.Revision)
            .Select(static expected => expected.Path)
            .Take(5)
            .ToList();
        var message = conflicts.Count == 0
            ? "a file was modified concurrently, or one path is below another; nothing was changed"
            : $"revision conflict on {string.Join(", ", conflicts)}; nothing was changed";
        await ErrorWriter.WriteAsync(context, ViewerException.Conflict(message));
    }

    private static Task AnswerAsync(HttpContext context, long revision) =>
        context.Response.WriteAsJsonAsync(
            new WriteResult(revision), ViewerJson.Shapes.WriteResult, cancellationToken: context.RequestAborted);

    /// <summary>Rejects a resumed upload, whose fragment would otherwise replace the whole value (RFC 9110, 14.5).</summary>
    private static void RequireWholeValue(HttpRequest request)
    {
        if (request.Headers.ContentRange.Count > 0)
        {
            throw ViewerException.BadRequest("partial uploads are not supported; send the whole value without Content-Range");
        }
    }

    private static void RequireValidRevision(long revision)
    {
        if (revision < 0)
        {
            throw ViewerException.BadRequest("the revision must be the file's current revision, or 0 to create the file");
        }
    }
}
