using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary><c>doozer lock</c></summary>
internal sealed class LockCommand : LockingVerb
{
    internal override string Name => "lock";

    internal override string Arguments => "<name> -- <command>";

    internal override string Summary => "run a command while holding a lock";

    internal override string Details => $"""
        Acquires the lock <name>, runs <command> while holding it, and exits with the
        command's exit code:

          doozer lock nightly-report -- ./report.sh --all
          doozer lock -t 0 backup -- ./backup.sh || exit    # skip if already running

        Waiters acquire the lock in FIFO order. .NET clients use the same locks.

        {CommonHelp}
        """;

    protected override string DescribeTarget(string name) => $"the lock {name}";

    protected override string HolderHint(VerbContext context) => "'doozer locks' shows the holder";
}
