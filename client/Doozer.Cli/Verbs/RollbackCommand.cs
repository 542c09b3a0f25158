using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Doozer.Cli.Copies;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Rollback;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer rollback</c></summary>
internal sealed class RollbackCommand : Verb
{
    private static readonly VerbOption<string?> To = VerbOption.Text("--to");
    private static readonly VerbOption<bool> DryRun = VerbOption.Flag("--dry-run");
    private static readonly VerbOption<bool> Force = Mistakes.Force;

    internal override string Name => "rollback";

    internal override string Arguments => "<path>";

    internal override string Summary => "return a file or directory to an earlier state";

    internal override IEnumerable<string> Synonyms => ["revert", "undo"];

    internal override string Details => """
        Makes <path> and the files below it exactly what they were, and prints each change.
        Files that were created since are deleted. An expiring file returns with its deadline,
        unless that has passed. The files of leases and /ctl are left alone.
        A grain's state that was cleared is restored. Orleans' membership tables change only
        if <path> is /orleans or below, which stops the running silos. Stream events change only
        if <path> is /orleans-stream or below, which loses and repeats events.

          doozer rollback /config/shop --to 15m

          --to TARGET  a revision, a time such as 2026-05-04T12:30:00Z, or an age such as
                       15m, 2h or 3d; required
          --dry-run    print the changes and write nothing
          --force      allow a part of a transaction, several transactions, the path /, the
                       omission of a file whose place an ephemeral file has, an encrypted
                       file's return to plaintext, a setting's other spelling, a state that
                       may duplicate a unique key, and the deletion of an expiring file
                       whose earlier value is unknown

        Up to 64 files change in one transaction. A larger rollback is not atomic. If a file
        is modified concurrently, it is kept, the command stops, and the exit code is 1.
        It is also 1 if a forced rollback omits a file.

        The target must be in the history, or <path> in a directory of 'doozer versions'.

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [To, DryRun, Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        string path = RequirePath(context);
        if (!RollbackTarget.TryParse(context.Get(To) ?? "", context.Console.Time.GetUtcNow(), out RollbackTarget? target))
        {
            throw new UsageException($"{Name}: --to needs {RollbackTarget.Forms}", Name);
        }

        using Session session = await context.OpenSessionAsync(cancellationToken);
        var saved = new SavedRollback(context.Console, await session.TryGetReportAsync(cancellationToken), path);
        var reader = new RollbackReader(session, path, saved);
        (RollbackPlan plan, long from, long to) = await reader.PlanAsync(target, cancellationToken);
        if (plan.SkipsMembership)
        {
            context.Console.WriteError(
                $"the membership tables in {OrleansFiles.Membership} are skipped, because a rollback stops their running silos");
        }

        if (plan.SkipsStreams)
        {
            context.Console.WriteError(
                $"the stream events in {OrleansFiles.Streams} are skipped, because a rollback loses and repeats events");
        }

        if (plan.Changes.Count == 0 && plan.Blocked.Count == 0)
        {
            string change = plan.SkipsMembership || plan.SkipsStreams ? "other change" : "change";
            context.Console.WriteError($"{path} needs no {change} to match revision {to}");
            if (!context.Get(DryRun))
            {
                saved.Delete(to);
            }

            return ExitCode.Success;
        }

        var evidence = new TransactionEvidence(context, session);
        ReadAnswer splits = await evidence.ExamineAsync(path, to, ReadConsistency.Linearizable, cancellationToken);
        Revision? before = splits.BeforeTransaction > 0 ? new(splits.BeforeTransaction) : null;
        if (!splits.Complete && before is null)
        {
            await evidence.WarnIfInsideAsync(DoozerPath.Combine(path, "**"), to, from, "undone", cancellationToken);
        }

        IReadOnlyList<DoozerTransaction> transactions = plan.ToTransactions(await session.GetBytesMaxAsync(cancellationToken));
        string? parent = splits.CommonParent.Length > 0 ? ServerError.Printable(splits.CommonParent) : null;
        var refusals = new RollbackRefusals(path, new(to), plan, transactions.Count, before, parent)
        {
            DeletedSecrets = splits.Names.ToHashSet(StringComparer.Ordinal),
            IsInHistory = splits.Complete,
            RisksUniqueKey = splits.RisksUniqueKey,
        };
        await CheckAsync(context, session, refusals, cancellationToken);
        if (context.Get(DryRun))
        {
            Print(context.Output, plan.Changes);
            await context.Output.FlushAsync(cancellationToken);
            context.Console.WriteError(
                $"dry run: nothing was changed; transactions needed for revision {to}: {transactions.Count}");
            return ExitCode.Success;
        }

        if (transactions.Count > 1)
        {
            await saved.SaveAsync(plan, to, cancellationToken);
        }

        await CommitAsync(context, session, plan, transactions, to, cancellationToken);
        await context.Output.FlushAsync(cancellationToken);
        if (splits.RisksUniqueKey)
        {
            await RepairFences.WriteAsync(session, context.Console, plan.Changes.Select(change => change.Path), cancellationToken);
        }

        if (plan.Blocked.Count > 0)
        {
            string undo = plan.Changes.Count > 0 ? $", or undo it with --to {from}" : "";
            throw new ExitException(
                $"the rollback is incomplete: {plan.Blocked.Count} of {plan.Changes.Count + plan.Blocked.Count} files were "
                + $"skipped; run it again with --to {to} when the ephemeral files are gone{undo}",
                ExitCode.RevisionMismatch);
        }

        saved.Delete(to);
        context.Console.WriteError($"rolled {path} back to revision {to}; to undo that, run the command with --to {from}");
        return ExitCode.Success;
    }

    private static async Task CheckAsync(
        VerbContext context, Session session, RollbackRefusals refusals, CancellationToken cancellationToken)
    {
        var mistakes = new Mistakes();
        foreach (string refusal in refusals.List())
        {
            mistakes.Add(refusal);
        }

        List<string> restored =
            [.. refusals.Plan.Changes.Where(change => change.Target is not null).Select(change => change.Path)];
        var checks = new WriteChecks(session, context.Codec, mistakes);
        await checks.CheckRestoredSettingsAsync(refusals.Path, restored, cancellationToken);
        mistakes.Enforce(context, context.Get(DryRun));
    }

    private string RequirePath(VerbContext context)
    {
        string path = VerbContext.DirectoryOf(context.Path, Name);
        if (DoozerPath.IsAtOrBelow(path, ControlPaths.Root))
        {
            throw new CommandException("files below /ctl are reserved for the cluster, and cannot be rolled back");
        }

        return path;
    }

    private static async Task CommitAsync(
        VerbContext context, Session session, RollbackPlan plan, IReadOnlyList<DoozerTransaction> transactions, long to,
        CancellationToken cancellationToken)
    {
        int done = 0;
        foreach (DoozerTransaction transaction in transactions)
        {
            try
            {
                await CommitAsync(session, transaction, cancellationToken);
            }
            catch (CommandException exception) when (exception is not OutcomeUnknownException)
            {
                throw new ExitException(
                    $"{exception.Message}; {done} of {plan.Changes.Count} files were rolled back; "
                    + $"to continue, check 'doozer log' and run the command again with --to {to}",
                    ExitCode.Of(exception));
            }

            Print(context.Output, plan.Changes.Skip(done).Take(transaction.Then.Length));
            done += transaction.Then.Length;
        }
    }

    private static async Task CommitAsync(Session session, DoozerTransaction transaction, CancellationToken cancellationToken)
    {
        try
        {
            if (!(await session.Client.CommitAsync(transaction, null, cancellationToken)).Succeeded)
            {
                throw new ExitException("a file was modified concurrently", ExitCode.RevisionMismatch);
            }
        }
        catch (ServerErrorException exception) when (RollbackPlan.IsConflict((DoozerErrorCode)exception.Reason))
        {
            throw new ExitException("a file or directory is in the place of a file to restore", ExitCode.RevisionMismatch);
        }
    }

    private static void Print(OutputWriter output, IEnumerable<RollbackChange> changes)
    {
        foreach (RollbackChange change in changes)
        {
            string action = change switch
            {
                { Target: null } => "delete",
                { Current: null } => "create",
                _ => "change",
            };
            output.Write($"{action} {change.Path}\n");
        }
    }
}
