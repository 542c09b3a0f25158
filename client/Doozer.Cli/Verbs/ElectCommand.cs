using System.Text;
using Doozer.Cli.CommandLine;
using Orleans.Doozer;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer elect</c></summary>
internal sealed class ElectCommand : LockingVerb
{
    private static readonly VerbOption<string?> LeaderValue = VerbOption.Text("--value") with { IsFreeText = true };

    internal override string Name => "elect";

    internal override string Arguments => "<name> -- <command>";

    internal override string Summary => "run a command while elected leader";

    internal override string Details => $"""
        Campaigns in the election <name>. Once elected, it runs <command> and exits with the
        command's exit code; the next candidate then becomes the leader:

          doozer elect scheduler --value "$(hostname):8080" -- ./scheduler

        'doozer leader scheduler' prints the leader's value. .NET clients take part in the
        same elections. The leader holds the lock 'leader/<name>'.

          --value TEXT  the value to publish while leading, such as an address
                        (default: the host name)
        {CommonHelp}
        """;

    internal override IEnumerable<VerbOption> OwnOptions => [LeaderValue, .. base.OwnOptions];

    protected override string DescribeTarget(string name) => $"the leadership of {name}";

    protected override string HolderHint(VerbContext context)
    {
        string name = context.Arguments[0];
        string word = ShellWord.Of(name);
        if (context.Console.FormatError(word) != word)
        {
            // An error cannot show this name unchanged, so the suggested command would address another election.
            return "'doozer locks' shows the holder";
        }

        string separator = name.StartsWith('-') ? "-- " : "";
        return $"to see the leader, run: {context.Options.Program} leader {separator}{word}";
    }

    protected override string LockOf(string name) => LockQueueFiles.ElectionPrefix + name;

    protected override async Task<bool> TryPublishAsync(VerbContext context, IDoozerLock held)
    {
        byte[] value = Encoding.UTF8.GetBytes(context.Get(LeaderValue) ?? Environment.MachineName);
        var transaction = held.Transaction().Set(LockFile.LeaderPathOf(context.Arguments[0]), value, held.Lease);
        return (await transaction.CommitAsync()).Succeeded;
    }
}
