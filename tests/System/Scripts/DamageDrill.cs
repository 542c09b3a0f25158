using System.CommandLine;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.SystemTests.Capacity;

namespace Orleans.Doozer.SystemTests.Scripts;

/// <summary>
/// Damages one journal at a time under load. Like a service manager, the drill starts a node that has exited; like an operator,
/// it deletes the damaged copy. Each round must end with three voters in both stores.
/// </summary>
internal sealed class DamageDrill(ScriptRun run, DoozerdCluster cluster, ScriptLoad load, StatusPoller board)
{
    public const string CopyName = "damaged-copy";

    private const string SecondStore = "state";
    private const string Database = "journal.db";
    private const string Wal = "journal.db-wal";
    private const int PageBytes = 4096;

    private IReadOnlyList<StatusReport> _reports = [];
    private int _replacements;

    private enum Damage
    {
        ZeroedPage,
        FlippedBit,
        TruncatedFile,
        DeletedDatabase,
        DeletedWhileRunning,
        OldCopy,
    }

    public static Command CreateCommand(Option<int> rounds, Option<int?> seed)
    {
        var embedded = new Option<bool>("--embedded") { Description = "Run embedded silos instead of doozerd." };
        var command = new Command("damage", "Damages the journals of self-replacing nodes.") { rounds, embedded, seed };
        command.SetAction((parsed, stop) => ScriptRun.RunAsync(
            parsed.GetValue(seed),
            run => run.WithClusterAsync(
                CreatePlan(parsed.GetValue(embedded)), cluster => RunAsync(run, cluster, parsed.GetValue(rounds))),
            stop));
        return command;
    }

    /// <summary>Plans three nodes that have two stores and replace themselves.</summary>
    public static ClusterPlan CreatePlan(bool isEmbedded)
    {
        var plan = ClusterPlan.OnLoopback(3);
        if (!isEmbedded)
        {
            return plan with { Options = ["--replace-damaged", "--stores", $"default,{SecondStore}"] };
        }

        return plan with
        {
            Program = Path.ChangeExtension(typeof(CapacitySilo).Assembly.Location, null),

            // Three silos share the processors, so none may spend them on spinning or profiling.
            Wrapper = _ => ["env", "DOTNET_ThreadPool_UnfairSemaphoreSpinLimit=0", "DOTNET_TieredPGO=0"],
            Arguments = (address, data) =>
            [
                CapacitySilo.Command, $"--Orleans:Doozer:Address={address}", $"--Orleans:Doozer:DataDirectory={data}",
                $"--Orleans:Doozer:Peers={string.Join(',', plan.Addresses)}", "--Orleans:Doozer:ReplaceDamaged=true",
                $"--Store:Stores:0={SecondStore}",
            ],
        };
    }

    /// <summary>Waits until all nodes are the voters of the second store.</summary>
    public static Task WaitForSecondStoreAsync(DoozerdCluster cluster) => Wait.UntilAsync(
        async () =>
        {
            var reports = await Task.WhenAll(cluster.Nodes.Select(async node =>
            {
                using var client = new NodeClient(node.Address) { Store = SecondStore };
                return await client.StatusAsync();
            }));
            var ids = reports.Select(report => report?.Node).ToHashSet();
            return reports.All(report => report is { Behind: false, Leader.Length: > 0 } && ids.SetEquals(report.Voters));
        },
        "all nodes vote in the second store");

    private static async Task<string> RunAsync(ScriptRun run, DoozerdCluster cluster, int rounds)
    {
        await using var load = new ScriptLoad([.. cluster.Nodes.Select(node => node.Address)]);
        using var board = new StatusPoller(load.Nodes);
        return await new DamageDrill(run, cluster, load, board).RunAsync(rounds);
    }

    private static void Require(bool condition, string failure)
    {
        if (!condition)
        {
            throw new ScriptFailure(failure);
        }
    }

    private async Task<string> RunAsync(int rounds)
    {
        await WaitForVotersAsync();
        load.Start();
        var kinds = Enumerable.Range(0, rounds).SelectMany(_ => run.Shuffle(Enum.GetValues<Damage>())).Take(rounds);
        foreach (var (round, kind) in kinds.Index())
        {
            using var client = new NodeClient(load.Nodes[0]) { Store = SecondStore };
            Require((await client.SetAsync($"/{round}", "kept")).Outcome == Outcome.Ok, "the second store rejected a write");
            load.BeginEpoch();
            await load.WaitForWritesAsync(100, run.Stop);
            run.Print($"round {round + 1}: {await RunRoundAsync(kind)}");
        }

        var summary = await load.StopAndCheckAsync();
        foreach (var address in load.Nodes)
        {
            using var client = new NodeClient(address) { Store = SecondStore };
            for (var round = 0; round < rounds; round++)
            {
                Require(await client.GetAsync($"/{round}") is { Value: "kept" }, $"{address} lost /{round} of the second store");
            }
        }

        var status = await Programs.RunAsync(Programs.Doozer, ["status", "--wait"], uri: cluster.Uri);
        Require(status.ExitCode == 0, status.Output + status.Error);
        Require(!status.Output.Contains("differs", StringComparison.Ordinal), status.Output);
        return $"{rounds} damages, {_replacements} replacements; {summary}";
    }

    private async Task<string> RunRoundAsync(Damage kind)
    {
        var start = TimeProvider.System.GetTimestamp();
        var before = (await board.WaitUntilAgreedAsync(TestTimes.Hang, run.Stop)).Reports;
        var leader = StatusPoller.FindLeader(before);

        // Only a leader that has received the lost votes detects an old copy.
        var index = run.Shuffle([0, 1, 2]).First(node => kind != Damage.OldCopy || node != leader);
        await DamageAsync(kind, cluster.Nodes[index], cluster.DataOf(index));
        await RestartAsync(cluster.Nodes[index], mayExit: kind == Damage.OldCopy);

        var after = _reports[index];
        var isReplaced = after.Node != before[index].Node;
        var mustBeReplaced = kind is Damage.DeletedDatabase or Damage.DeletedWhileRunning
            || (kind == Damage.OldCopy && after.BallotRound == before[index].BallotRound);
        Require(isReplaced || !mustBeReplaced, $"node {index} kept its ID after {kind}");
        Require(after.ClusterId == before[index].ClusterId, "there is a second cluster");
        Require(
            _reports.SelectMany(report => report.Checksums).Distinct().CountBy(sum => sum.Key).All(slot => slot.Value == 1),
            "the nodes report different checksums");
        if (isReplaced)
        {
            await DeleteCopyAsync(index);
        }

        return $"{kind} on node {index}, {(index == leader ? "the leader" : "a follower")}: "
            + $"{(isReplaced ? "replaced" : "repaired or unharmed")} in {ScriptRun.Since(start)}";
    }

    private async Task DamageAsync(Damage kind, DoozerdProcess node, string data)
    {
        var file = Path.Combine(data, run.Random.GetItems([Database, Wal], 1)[0]);
        switch (kind)
        {
            case Damage.DeletedWhileRunning:
                File.Delete(file);
                Require(await node.EndAsync() == 2, $"{node.Address} did not exit with 2");
                break;
            case Damage.DeletedDatabase:
                await node.KillAsync();
                File.Delete(Path.Combine(data, Database));
                break;
            case Damage.OldCopy:
                node.Signal("STOP");
                var copy = Directory.GetFiles(data, $"{Database}*").Select(path => (Path: path, Bytes: File.ReadAllBytes(path)))
                    .ToList();
                node.Signal("CONT");
                await load.WaitForWritesAsync(100, run.Stop);
                await node.KillAsync();
                await Task.WhenAll(copy.Select(old => File.WriteAllBytesAsync(old.Path, old.Bytes)));
                break;
            default:
                await node.KillAsync();
                await File.WriteAllBytesAsync(file, Corrupt(kind, await File.ReadAllBytesAsync(file)));
                break;
        }
    }

    private byte[] Corrupt(Damage kind, byte[] bytes)
    {
        // The WAL is preallocated with zeros, in which damage would have no effect.
        var offset = (int)(run.Random.NextDouble() * bytes.AsSpan().LastIndexOfAnyExcept((byte)0));
        var page = offset - (offset % PageBytes);
        switch (kind)
        {
            case Damage.ZeroedPage:
                Array.Clear(bytes, page, Math.Min(PageBytes, bytes.Length - page));
                return bytes;
            case Damage.FlippedBit:
                bytes[offset] ^= (byte)(1 << run.Random.Next(8));
                return bytes;
            default:
                return bytes[..offset];
        }
    }

    private async Task RestartAsync(DoozerdProcess node, bool mayExit)
    {
        node.Start();
        var voting = WaitForVotersAsync();
        while (await Task.WhenAny(voting, node.Process.WaitForExitAsync()) != voting)
        {
            Require(mayExit && node.Process.ExitCode != 0, $"{node.Address} exited with {node.Process.ExitCode}");
            mayExit = false;
            node.Start();
        }

        await voting;
    }

    private async Task WaitForVotersAsync()
    {
        _reports = (await board.WaitUntilAgreedAsync(TestTimes.Hang, run.Stop)).Reports;
        await WaitForSecondStoreAsync(cluster);
    }

    private async Task DeleteCopyAsync(int index)
    {
        using var client = new NodeClient(load.Nodes[index]);
        Require(await ReportsCopyAsync(), $"node {index} does not report its damaged copy");
        var deletion = await Programs.RunAsync(Programs.Doozerd, ["delete-damaged-copy", "-d", cluster.DataOf(index)]);
        Require(deletion.ExitCode == 0, $"the copy of node {index} was not deleted: {deletion.Error}");
        Require(!await ReportsCopyAsync(), $"node {index} still reports the deleted copy");
        _replacements++;

        async Task<bool> ReportsCopyAsync() => await client.StatusAsync() is { } report
            && report.Notice.Any(notice => notice.Contains(CopyName, StringComparison.Ordinal));
    }
}
