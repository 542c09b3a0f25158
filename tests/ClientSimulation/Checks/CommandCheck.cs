using Doozer.Cli.Calls;

namespace Orleans.Doozer.ClientSimulation;

/// <summary>Checks the exit codes and the output of commands against the decided log. Each file is written once.</summary>
internal sealed class CommandCheck(World world)
{
    public const string Directory = "/files";

    private const int Success = 0;
    private const int Failure = 2;

    // After a fault has begun or ended, an election and the pauses between attempts complete within this time.
    private static readonly TimeSpan Recovery = TimeSpan.FromSeconds(10);

    // A partitioned node takes a poll and a failed read to be left, and the command may have been at another such node.
    private static readonly TimeSpan WatchRecovery = TimeSpan.FromSeconds(25);

    // The outage timeout of 30 s follows the detection of the outage, and a write's refusals by each node.
    private static readonly TimeSpan OutageLimit = TimeSpan.FromSeconds(90);

    private readonly List<(TimeSpan At, string Path)> _acknowledged = [];
    private readonly HashSet<string> _reportedUnchanged = [];
    private TimeSpan? _servedSince = TimeSpan.Zero;
    private TimeSpan? _unavailableSince;

    /// <summary>Gets the path of the last write that has succeeded, or null.</summary>
    public string? LastWritten => _acknowledged.Count > 0 ? _acknowledged[^1].Path : null;

    private IEnumerable<DoozerEvent> Changes => world.Log.Changes.Where(change => DoozerPath.IsAtOrBelow(change.Path, Directory));

    /// <summary>Records a change of the faults.</summary>
    /// <param name="hasQuorum">Whether a majority of the nodes runs and is connected.</param>
    /// <param name="isReliable">Whether connections to running nodes stay open.</param>
    public void OnFaultsChanged(bool hasQuorum, bool isReliable)
    {
        _servedSince = hasQuorum && isReliable ? world.Now + Recovery : null;
        _unavailableSince = hasQuorum ? null : _unavailableSince ?? world.Now;
    }

    public async Task CheckWriteAsync(ShellCommand command, string path)
    {
        if (await SucceedsAsync(command))
        {
            _acknowledged.Add((world.Now, path));
            var revision = Changes.FirstOrDefault(change => change.Path == path)?.Revision;
            var printed = command.Output.TrimEnd();
            Require(command.Output == $"{revision}\n", $"{command} prints {printed}, but was applied at {revision}");
        }
        else if (Reports(command, "outcome unknown"))
        {
            world.Count("unknown outcomes");
        }
        else
        {
            _reportedUnchanged.Add(path);
        }

        CheckLog();
    }

    public async Task CheckGetAsync(ShellCommand command, string path)
    {
        var isRead = await SucceedsAsync(command);
        Require(!isRead || command.Output == path, $"{command} prints '{command.Output}'");
    }

    public async Task CheckListAsync(ShellCommand command)
    {
        if (await SucceedsAsync(command))
        {
            var paths = command.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries).Select(name => $"{Directory}/{name}");
            var missing = AcknowledgedBefore(command.StartedAt).Except(paths).FirstOrDefault();
            Require(missing is null, $"{command} omits {missing}");
        }
    }

    /// <summary>Checks a <c>wait</c> or a <c>watch</c> with a timeout. Only a quorum can confirm its result.</summary>
    public async Task CheckTimedWaitAsync(ShellCommand command, Revision from, TimeSpan timeout, bool printsAll)
    {
        const string NoChange = "no change within the timeout";

        // A short timeout can expire before the command has left a partitioned node, which then cannot confirm the result.
        var mayBeUnconfirmed = world.Network.Partitioned is not null && timeout < 2 * QuorumCheck.Interval;
        var hasSucceeded = await SucceedsAsync(command, timeout, mayBeUnconfirmed ? [NoChange, "cannot tell"] : [NoChange]);
        var unprinted = FindUnprinted(command, from);
        var claimsCompleteness = printsAll ? hasSucceeded : Reports(command, NoChange);
        var missing = AcknowledgedBefore(command.StartedAt + timeout).Intersect(unprinted).FirstOrDefault();
        Require(!claimsCompleteness || missing is null, $"{command} has timed out without the change of {missing}");
    }

    /// <summary>Checks a running <c>watch</c> without a timeout.</summary>
    public void AuditWatch(ShellCommand command, Revision from)
    {
        var unprinted = FindUnprinted(command, from);
        var earlier = world.Now - WatchRecovery;
        if (_servedSince <= earlier && command.StartedAt <= earlier)
        {
            var missing = AcknowledgedBefore(earlier).Intersect(unprinted).FirstOrDefault();
            Require(missing is null, $"{command} has not printed {missing}, although a majority serves");
        }

        var isOverdue = _unavailableSince <= world.Now - OutageLimit && command.StartedAt <= world.Now - OutageLimit;
        Require(!isOverdue, $"{command} keeps waiting without a quorum");
    }

    /// <summary>Checks a <c>watch</c> without a timeout that has just exited.</summary>
    public void CheckExitedWatch(ShellCommand command, Revision from, int code, bool isInterrupted)
    {
        world.Note($"{command} exits with {code}");
        _ = FindUnprinted(command, from);
        if (!isInterrupted)
        {
            world.Count("watches that have failed");
            Require(code == Failure, $"{command} exits with {code}, although it was not interrupted");
            Require(_servedSince is null || _servedSince > world.Now, $"{command} has failed although a majority serves");
        }
    }

    public void CheckLog()
    {
        foreach (var (path, count) in Changes.CountBy(change => change.Path))
        {
            Require(count == 1, $"the write of {path} was applied {count} times");
            Require(!_reportedUnchanged.Contains(path), $"{path} was written, although its command reported a plain failure");
        }
    }

    private static bool Reports(ShellCommand command, string text) => command.Error.Contains(text, StringComparison.Ordinal);

    /// <summary>Waits for a command that must exit in time, and must succeed if a majority serves.</summary>
    private async Task<bool> SucceedsAsync(ShellCommand command, TimeSpan timeout = default, params string[] expectedErrors)
    {
        world.Scheduler.After(timeout + OutageLimit, () => Require(command.Exit.IsCompleted, $"{command} has not exited"));
        var code = await command.Exit;
        world.Note($"{command} exits with {code}");
        world.Count($"commands with the exit code {code}");
        Require(code is Success or Failure, $"{command} exits with {code}: {command.Error}");
        Require(!Reports(command, "this is a bug"), $"{command} has crashed: {command.Error}");
        if (_servedSince <= command.StartedAt)
        {
            world.Count("commands that had to succeed");
            var isExpected = code == Success || Array.Exists(expectedErrors, error => Reports(command, error));
            Require(isExpected, $"{command} has failed although a majority serves: {command.Error}");
        }

        return code == Success;
    }

    private IEnumerable<string> AcknowledgedBefore(TimeSpan time) =>
        _acknowledged.Where(write => write.At < time).Select(write => write.Path);

    /// <summary>Requires that a command has printed a prefix of the history, and returns the paths that follow it.</summary>
    private List<string> FindUnprinted(ShellCommand command, Revision from)
    {
        var printed = command.Output.Split('\n').SkipLast(1).Chunk(2).Select(lines => string.Join('\n', lines)).ToList();
        var changes = Changes.Where(change => change.Revision >= from).ToList();
        var expected = changes.Select(change => $"{change.Path} {change.Revision} set {change.Value.Length}\n{change.Text}");
        Require(printed.SequenceEqual(expected.Take(printed.Count)), $"{command} has skipped or repeated a change");
        return [.. changes.Skip(printed.Count).Select(change => change.Path)];
    }

    private void Require(bool holds, string violation)
    {
        if (!holds)
        {
            world.Fail(nameof(CommandCheck), violation);
        }
    }
}
