namespace Orleans.Doozer.SystemTests.Drills;

/// <summary>
/// Damages one journal at a time. Like a service manager, each fault starts the node again; like an operator, it deletes the
/// damaged copy.
/// </summary>
internal sealed class Damage(Files files)
{
    private const string Database = "journal.db";
    private const int PageBytes = 4096;

    private enum Kind
    {
        ZeroedPage,
        FlippedBit,
        TruncatedFile,
        DeletedDatabase,
        DeletedWhileRunning,
        OldCopy,
    }

    public Fault[] All => Array.ConvertAll(Enum.GetValues<Kind>(), kind => new Fault($"{kind}", run => ApplyAsync(run, kind)));

    private static byte[] Corrupt(Kind kind, byte[] bytes, Random random)
    {
        // The WAL is preallocated with zeros, in which damage would have no effect.
        var offset = (int)(random.NextDouble() * bytes.AsSpan().LastIndexOfAnyExcept((byte)0));
        var page = offset - (offset % PageBytes);
        switch (kind)
        {
            case Kind.ZeroedPage:
                Array.Clear(bytes, page, Math.Min(PageBytes, bytes.Length - page));
                return bytes;
            case Kind.FlippedBit:
                bytes[offset] ^= (byte)(1 << random.Next(8));
                return bytes;
            default:
                return bytes[..offset];
        }
    }

    private static async Task RestartAsync(DrillRun run, Member node, bool mayExit)
    {
        node.Start();
        var voting = run.Cluster.AgreeAsync(TestTimes.Hang, run.Stop);
        while (await Task.WhenAny(voting, node.Process.Process.WaitForExitAsync()) != voting)
        {
            var code = await node.EndAsync();
            Require.That(mayExit && code != 0, $"{node} exited with {code}");
            mayExit = false;
            node.Start();
        }

        await voting;
    }

    private static async Task DeleteCopyAsync(DrillRun run, Member node)
    {
        using var client = run.Cluster.Connect(node);
        Require.That(await ReportsCopyAsync(), $"{node} does not report its damaged copy");
        await node.RunAsync(run.Cluster.Setup.Doozerd, ["delete-damaged-copy", "-d", node.Plan.Data]);
        Require.That(!await ReportsCopyAsync(), $"{node} still reports the deleted copy");

        async Task<bool> ReportsCopyAsync() => await client.StatusAsync() is { } report
            && report.Notice.Any(notice => notice.Contains("damaged-copy", StringComparison.Ordinal));
    }

    private async Task ApplyAsync(DrillRun run, Kind kind)
    {
        await run.Cluster.AgreeAsync(TestTimes.Hang, run.Stop);

        // Only a leader that has received the lost votes detects an old copy.
        var target = kind == Kind.OldCopy ? Target.Follower : Target.Any(Role.Storage);
        var node = await target(run);
        var before = node.Status!;
        run.Round.Victims.Add(node);
        await DamageAsync(run, kind, node);
        await RestartAsync(run, node, mayExit: kind == Kind.OldCopy);

        var after = node.Status!;
        var isReplaced = after.Node != before.Node;
        var mustBeReplaced = kind is Kind.DeletedDatabase or Kind.DeletedWhileRunning
            || (kind == Kind.OldCopy && after.BallotRound == before.BallotRound);
        Require.That(isReplaced || !mustBeReplaced, $"{node} kept its ID after {kind}");
        Require.That(after.ClusterId == before.ClusterId, "there is a second cluster");
        run.Print($"  {node} is {(isReplaced ? "replaced" : "repaired or unharmed")}");
        if (isReplaced)
        {
            await DeleteCopyAsync(run, node);
        }
    }

    private async Task DamageAsync(DrillRun run, Kind kind, Member node)
    {
        var data = node.Plan.Data;
        var file = Path.Combine(data, run.Pick([Database, $"{Database}-wal"]));
        switch (kind)
        {
            case Kind.DeletedWhileRunning:
                File.Delete(file);
                Require.That(await node.EndAsync() == 2, $"{node} did not exit with 2");
                break;
            case Kind.DeletedDatabase:
                await node.KillAsync();
                File.Delete(Path.Combine(data, Database));
                break;
            case Kind.OldCopy:
                await Inject.Pause.ApplyAsync(run, node);
                var copy = Directory.GetFiles(data, $"{Database}*").ToDictionary(path => path, File.ReadAllBytes);
                Inject.Pause.Repair(run, node);
                await files.WaitForWritesAsync(100);
                await node.KillAsync();
                await Task.WhenAll(copy.Select(old => File.WriteAllBytesAsync(old.Key, old.Value)));
                break;
            default:
                await node.KillAsync();
                await File.WriteAllBytesAsync(file, Corrupt(kind, await File.ReadAllBytesAsync(file), run.Random));
                break;
        }
    }
}
