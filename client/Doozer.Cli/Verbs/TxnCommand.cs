using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Google.Protobuf.Collections;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer txn</c></summary>
internal sealed class TxnCommand : Verb
{
    internal override string Name => "txn";

    internal override bool TakesInputFile => true;

    internal override string Summary => "run an atomic transaction";

    internal override string Details => """
        Reads a transaction from standard input, one statement per line:

          doozer txn <<END
          if /config/color at $revision
          if /config/frozen missing
          set /config/color blue
          del /config/draft
          else
          append /log $HOSTNAME was too late
          read /config/color
          END

        If all conditions hold, it applies the changes before 'else'; otherwise it applies
        those after 'else'. The statements are:

          if PATH at REV        the file has exactly this revision
          if PATH exists        the file exists
          if PATH missing       no file or directory exists at PATH
          if PATH is TEXT       the file exists and has exactly this value
          set PATH TEXT         create or replace the file
          set-file PATH FILE    write the content of a local file
          append DIR TEXT       add a file to a directory, named after its revision
          del PATH              delete the file if it exists
          read PATH             print the file after the transaction, in either branch

        TEXT is the rest of the line, verbatim and without the newline. Blank lines, lines
        that begin with #, and leading white space are ignored.

        The command prints 'then' or 'else' and the revision of the last change. For each
        'read', it prints '<path> <rev> <len>' and the value on the next line;
        '<path> d <entries>' for a directory; or '<path> missing'.

          --force  skip the checks of encrypted files and of settings; see 'doozer help put'

        Exit codes: 0 the conditions held, 1 they did not, 2 an error; nothing was changed,
        unless the message says "outcome unknown".

        """;

    internal override IEnumerable<VerbOption> OwnOptions => [Mistakes.Force];

    internal override async Task<int> RunAsync(VerbContext context, CancellationToken cancellationToken)
    {
        ByteString body = await context.ReadBodyAsync(cancellationToken);
        TransactionCall call = TransactionText.Parse(body);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        Mistakes then = await RemoveIfMistakenAsync(context, session, call.Then, cancellationToken);
        Mistakes otherwise = await RemoveIfMistakenAsync(context, session, call.Otherwise, cancellationToken);
        TransactionAnswer answer = await session.CommitAsync(call, null, cancellationToken);
        (answer.Succeeded ? then : otherwise).Enforce(context);
        string branch = answer.Succeeded ? "then" : "else";
        context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"{branch} {answer.Revision}\n"));
        for (int index = 0; index < answer.Found.Count; index++)
        {
            Print(call.Reads[index], answer.Found[index]);
        }

        return answer.Succeeded ? ExitCode.Success : ExitCode.RevisionMismatch;

        void Print(string path, TransactionFound found)
        {
            context.Output.Write(found.Rev switch
            {
                DoozerRevision.Missing => $"{path} missing\n",
                DoozerRevision.Directory => string.Create(CultureInfo.InvariantCulture, $"{path} d {found.Len}\n"),
                _ => string.Create(CultureInfo.InvariantCulture, $"{path} {found.Rev} {found.Len}\n"),
            });
            if (found.Rev > 0)
            {
                context.Output.Write(found.Value.Span);
                context.Output.Write("\n");
            }
        }
    }

    /// <summary>
    /// Checks the writes of one branch, and removes them all if one is a mistake. The transaction can then be committed, and the
    /// command fails only if the conditions select that branch.
    /// </summary>
    private static async Task<Mistakes> RemoveIfMistakenAsync(
        VerbContext context, Session session, RepeatedField<TransactionWrite> branch, CancellationToken cancellationToken)
    {
        var mistakes = new Mistakes();
        if (context.Get(Mistakes.Force))
        {
            return mistakes;
        }

        IEnumerable<TransactionWrite> sets = branch.Where(write => write.Kind == (int)WriteKind.Set);
        List<PlannedWrite> writes = [.. sets.Select(write => new PlannedWrite(write.Path, write.Value))];
        HashSet<string> deleted = [.. branch.Where(write => write.Kind == (int)WriteKind.Delete).Select(write => write.Path)];
        var checks = new WriteChecks(session, context.Codec, mistakes);
        await checks.CheckReplacementsAsync(writes, cancellationToken);
        await checks.CheckSettingsAsync(writes, deleted.Contains, cancellationToken);
        if (!mistakes.IsEmpty)
        {
            branch.Clear();
        }

        return mistakes;
    }
}
