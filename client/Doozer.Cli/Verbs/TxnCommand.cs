using System.Globalization;
using Doozer.Cli.Calls;
using Doozer.Cli.Checks;
using Doozer.Cli.CommandLine;
using Google.Protobuf;
using Orleans.Doozer;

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
        (DoozerTransaction transaction, List<string> reads) = TransactionText.Parse(body);
        using Session session = await context.OpenSessionAsync(cancellationToken);
        Mistakes then = await CheckAsync(context, session, transaction.Then, cancellationToken);
        Mistakes otherwise = await CheckAsync(context, session, transaction.Else, cancellationToken);

        // A branch with a mistake writes nothing, and the command fails only if the conditions select that branch.
        transaction = new(transaction.If, then.IsEmpty ? transaction.Then : [], otherwise.IsEmpty ? transaction.Else : []);
        TransactionResult result = await session.Client.CommitAsync(transaction, reads, cancellationToken);
        (result.Succeeded ? then : otherwise).Enforce(context);
        string branch = result.Succeeded ? "then" : "else";
        context.Output.Write(string.Create(CultureInfo.InvariantCulture, $"{branch} {result.Revision.Value}\n"));
        foreach (DoozerFound found in result.Found)
        {
            Print(context.Output, found);
        }

        return result.Succeeded ? ExitCode.Success : ExitCode.RevisionMismatch;
    }

    private static void Print(OutputWriter output, DoozerFound found)
    {
        (string path, DoozerStat stat, ReadOnlyMemory<byte> value) = found;
        output.Write(stat switch
        {
            { Exists: false } => $"{path} missing\n",
            { IsDirectory: true } => string.Create(CultureInfo.InvariantCulture, $"{path} d {stat.Length}\n"),
            _ => string.Create(CultureInfo.InvariantCulture, $"{path} {stat.Revision.Value} {stat.Length}\n"),
        });
        if (stat.IsFile)
        {
            output.Write(value.Span);
            output.Write("\n");
        }
    }

    /// <summary>Returns the mistakes among the writes of one branch.</summary>
    private static async Task<Mistakes> CheckAsync(
        VerbContext context, Session session, DoozerWrite[] branch, CancellationToken cancellationToken)
    {
        var mistakes = new Mistakes();
        if (context.Get(Mistakes.Force))
        {
            return mistakes;
        }

        IEnumerable<DoozerWrite> sets = branch.Where(write => write.Kind == WriteKind.Set);
        List<PlannedWrite> writes =
            [.. sets.Select(write => new PlannedWrite(write.Path, UnsafeByteOperations.UnsafeWrap(write.Value)))];
        HashSet<string> deleted = [.. branch.Where(write => write.Kind == WriteKind.Delete).Select(write => write.Path)];
        var checks = new WriteChecks(session, context.Codec, mistakes);
        await checks.CheckReplacementsAsync(writes, cancellationToken);
        await checks.CheckSettingsAsync(writes, deleted.Contains, cancellationToken);
        return mistakes;
    }
}
