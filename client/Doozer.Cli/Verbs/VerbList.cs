using Doozer.Cli.CommandLine;

namespace Doozer.Cli.Verbs;

/// <summary>The commands of <c>doozer</c>.</summary>
internal static class VerbList
{
    /// <summary>All verbs, in alphabetical order. <see cref="HelpText"/> groups them by task.</summary>
    internal static IReadOnlyList<Verb> All { get; } =
    [
        new AccessCommand(), new AddCommand(), new BackupCommand(), new BenchCommand(), new CompletionCommand(),
        new DelCommand(), new DelAllCommand(), new DuCommand(), new DumpCommand(), new ElectCommand(), new EncryptCommand(),
        new ExportCommand(), new FindCommand(), new GetCommand(), new GrainCommand(), new HelpCommand(), new ImportCommand(),
        new JobCommand(), new JobsCommand(), new LeaderCommand(), new LeaseCommand(), new LoadCommand(), new LockCommand(),
        new LocksCommand(), new LogCommand(), new LsCommand(), new MembersCommand(), new NopCommand(), new PutCommand(),
        new RevCommand(), new RmCommand(), new RollbackCommand(), new SecretCommand(), new SelfCommand(), new SetCommand(),
        new StatCommand(), new StatusCommand(), new StreamsCommand(), new TouchCommand(), new TxnCommand(), new VersionsCommand(),
        new WaitCommand(), new WatchCommand(),
    ];
}
