using System.Text.Json.Nodes;
using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests.Cluster;

/// <summary>Tests <c>doozer status</c> against every kind of node response.</summary>
public sealed class StatusCommandTests
{
    [Fact]
    public async Task Status_OneAddress_DiscoversAndQueriesTheOtherNodes()
    {
        await using MemberStore store = Three(out string[] addresses);

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[1]}", "status");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.All(addresses, address => Assert.Contains(address, result.Output, StringComparison.Ordinal));
        Assert.EndsWith("\n3 of 3 voters reachable, leader NODE1, quorum ok\n", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_AJobsNameLooksLikeASuggestion_PrintsItUnchanged()
    {
        const string Name = "run 'doozer rm x'";
        await using MemberStore store = Three(out string[] addresses);
        store.Put($"/job/{Orleans.Doozer.DoozerPath.Escape(Name)}/state", "rubbish");

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status");

        Assert.Contains($"\njob {Name} has", System.Text.Encoding.UTF8.GetString(result.OutputBytes), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_ManyJobsAreDamagedAndTheUsageFails_ReportsBothAndKeepsItsVerdict()
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Put(Orleans.Doozer.TokenLimits.PathOf("shop"), "quota=1");
        foreach (int number in Enumerable.Range(10, 12))
        {
            store.Put($"/job/report-{number}/state", "rubbish");
        }

        string[] status = ["-a", $"doozer:?ca={addresses[0]}", "status"];
        CommandResult text = await CommandRun.OfAsync(status);
        JsonNode json = JsonNode.Parse((await CommandRun.OfAsync([.. status, "--json"])).Output)!;

        Assert.Equal(0, text.ExitCode);
        Assert.Matches("(?s)\njob report-10 .*\njob report-19 [^\n]*\n[^\n]*: 2; [^\n]*\n[^\n]*quorum ok\n$", text.Output);
        Assert.Contains("access tokens", text.Error, StringComparison.Ordinal);
        Assert.Equal((10, 2), (json["warnings"]!.AsArray().Count, json["unexamined"]!.AsArray().Count));
    }

    [Fact]
    public async Task Status_NoQuorumWithAQuotaAndAJob_WaitsForNoUsageAndReportsTheGap()
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Put(Orleans.Doozer.TokenLimits.PathOf("shop"), "quota=1");
        store.Put("/job/report/state", """{"plan":{"cron":"0 2 * * *","zone":"UTC"},"next":"2020-01-01T02:00:00Z"}""");
        store.Put("/ctl/node/NODE2/addr", ScriptedPeer.DeadAddress());
        store.Put("/ctl/node/NODE3/addr", ScriptedPeer.DeadAddress());
        store.Report = report => report.Leader = "";

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status", "--json");

        // The mock rejects a request for the usage, which the command would report.
        Assert.Equal((2, ""), (result.ExitCode, result.Error));
        JsonNode json = JsonNode.Parse(result.Output)!;
        Assert.Empty(json["warnings"]!.AsArray());
        Assert.Single(json["unexamined"]!.AsArray());
    }

    [Fact]
    public async Task Status_FirstAddressIsPartitionedFromItsPeers_ReadsTheUsageFromTheLeader()
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Put(Orleans.Doozer.TokenLimits.PathOf("shop"), "quota=1");
        var usage = new UsageAnswer { Tokens = { new TokenState { Name = "shop", Bytes = 2, ProjectedBytes = 2, Quota = 1 } } };
        store.Before = (node, request) =>
            request.Verb == DoozerVerb.Usage && node == "NODE1" ? new Response { Value = usage.ToByteString() } : null;

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[2]}", "status");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Contains("\ntoken shop ", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_WithAClusterId_SucceedsOnlyForThatCluster()
    {
        await using MemberStore store = Three(out string[] addresses);
        string[] status = ["-a", $"doozer:?ca={addresses[0]}", "status", "--json"];
        string id = (string)JsonNode.Parse((await CommandRun.OfAsync(status)).Output)!["clusterId"]!;

        CommandResult same = await CommandRun.OfAsync([.. status, "--cluster-id", id]);
        CommandResult other = await CommandRun.OfAsync([.. status, "--cluster-id", $"{id}~7"]);
        CommandResult unset = await CommandRun.OfAsync([.. status, "--cluster-id", ""]);

        Assert.Equal((0, 2, 2), (same.ExitCode, other.ExitCode, unset.ExitCode));
        Assert.False((bool)JsonNode.Parse(other.Output)!["healthy"]!);
    }

    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 2)]
    public async Task Status_FullStoreIsAllowed_SucceedsOnlyWithAQuorum(bool hasQuorum, int exitCode)
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Report = report => report.StoreFull = true;
        store.Before = (id, _) => hasQuorum || id == "NODE1" ? null : new Response { ErrCode = ServerError.Other };
        string[] status = ["-a", $"doozer:?ca={addresses[0]}", "status"];

        CommandResult plain = await CommandRun.OfAsync(status);
        CommandResult allowed = await CommandRun.OfAsync([.. status, "--allow-full"]);

        Assert.Equal((2, exitCode), (plain.ExitCode, allowed.ExitCode));
    }

    [Theory]
    [InlineData("status")]
    [InlineData("rev")]
    public async Task AnyCommand_WithoutTheSecret_ReportsTheRejection(string command)
    {
        await using var peer = new ScriptedPeer(async connection =>
        {
            await connection.ReceiveAsync();
            await connection.SendAsync(PeerConnection.Frame(new Response { ErrCode = ServerError.Other, ErrDetail = Handshake.Wanted }));
            await connection.WaitForClientToLeaveAsync();
        })
        {
            IsOld = false,
        };

        CommandResult result = await CommandRun.OfAsync("-a", $"{peer.Uri}&ca={ScriptedPeer.DeadAddress()}", command);

        Assert.Equal((2, $"Error: {peer.Address}: {Handshake.Wanted}\n"), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task Status_ClientCertificateExpired_ReportsTheSameErrorAsGet()
    {
        using var authority = new TestCertificateAuthority();
        await using GatewayHost host = await GatewayHost.StartAsync(listen: options => options.UseTls(authority.Certify()));
        authority.Write("old", days: -1);
        IdentitySettings files = authority.FilesOf("old");

        CommandResult status = await RunAsync("status");
        CommandResult get = await RunAsync("get", "/x");

        Assert.Contains("'old' expired on ", status.Error, StringComparison.Ordinal);
        Assert.Equal((get.ExitCode, get.Error), (status.ExitCode, status.Error));

        Task<CommandResult> RunAsync(params string[] command) => new CommandRun
        {
            Environment = { ["DOOZER_TLSCA"] = files.Authority!, ["DOOZER_TLSCERT"] = files.Certificate!, ["DOOZER_TLSKEY"] = files.Key! },
        }.RunAsync(["-a", $"doozer:?ca={host.Address}", .. command], []);
    }

    [Fact]
    public async Task Status_LocksAndLeases_AreCounted()
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Put("/ctl/lease/00000000000000ff", "5000 host app");
        store.Put("/lock/a/0000000000000008", "2026-12-17T21:00:00Z host app");
        store.Put("/lock/a/0000000000000009", "2026-12-17T21:00:01Z other");
        store.Put("/lock/leader%2Fb/0000000000000010", "2026-12-17T21:00:02Z host app");
        store.Put("/semaphore/a/0000000000000011", "2026-12-17T21:00:02Z host app");

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status");

        Assert.Contains("\n1 lease, 3 locks, 1 waiting; 'doozer locks' shows who\n3 of 3 voters", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_PeerHasNewerMembership_UsesIt()
    {
        await using MemberStore store = Three(out string[] addresses);
        string fourth = store.AddNode("NODE4");
        long old = 0;

        // The first node queried does not know NODE4.
        store.Report = report => report.Revision = report.Node == "NODE3" ? old = report.Revision - 1 : report.Revision;
        store.Before = (_, request) => request.Verb == DoozerVerb.Walk && request.Rev == old && request.Offset == 3
            ? new Response { ErrCode = ServerError.Range }
            : null;

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[2]}", "status");

        Assert.Contains(fourth, result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_NodeHangs_DelaysOnlyItsOwnLine()
    {
        await using MemberStore store = Three(out string[] addresses);
        (var run, var timeout) = (new CommandRun(), TimeSpan.FromMilliseconds(500));
        await using var mute = new ScriptedPeer(async connection =>
        {
            // The timeout expires once the other nodes have answered.
            await connection.ReceiveAsync();
            await run.Time.WaitForOnlyTimerAsync(timeout);
            run.Time.Advance(timeout);
            await connection.WaitForClientToLeaveAsync();
        })
        {
            IsOld = false,
        };
        store.Put("/ctl/node/NODE3/addr", mute.Address);

        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={addresses[0]}", "status", "--timeout", "500ms"], []);

        Assert.Equal(0, result.ExitCode);
        Assert.Contains("unreachable: no answer within 0.5 s", result.Output, StringComparison.Ordinal);
        Assert.EndsWith("2 of 3 voters reachable, leader NODE1, quorum ok, but no other voter may fail now: NODE3 is unreachable\n", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(ServerError.UnknownVerb, "", "its version does not support 'doozer status'; upgrade it")]
    [InlineData(ServerError.Other, "permission denied", "permission denied: the URI lacks the nodes' DOOZER_RWSECRET or DOOZER_ROSECRET (sk=), or your access token lacks the permission")]
    public async Task Status_NodeRefuses_IsUnreachableWithTheReason(int code, string detail, string reason)
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Before = (id, request) => id == "NODE2" ? new Response { ErrCode = code, ErrDetail = detail } : null;

        CommandResult some = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status");
        CommandResult all = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[1]}", "status");

        Assert.Contains($"unreachable: {reason}", some.Output, StringComparison.Ordinal);
        Assert.Equal((2, ""), (all.ExitCode, all.Output));
        Assert.Equal($"Error: cannot connect: tried {addresses[1]} ({reason})\n", all.Error);
    }

    [Fact]
    public async Task Status_InvalidReport_IsShownAsUnreadable()
    {
        var garbage = new Response { Value = ByteString.CopyFrom(0xff, 0xff) };
        await using var peer = new ScriptedPeer(connection => connection.AnswerAllAsync(_ => garbage)) { IsOld = false };

        CommandResult result = await CommandRun.OfAsync("-a", peer.Uri, "status");

        Assert.Equal((2, $"Error: cannot connect: tried {peer.Address} (its answer cannot be decoded)\n"), (result.ExitCode, result.Error));
    }

    [Fact]
    public async Task Status_NodeOfAnotherCluster_IsNotCounted()
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Report = report => report.ClusterId = report.Node == "NODE3" ? "c2" : "c1";

        CommandResult one = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status");
        CommandResult json = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status", "--json");
        CommandResult both = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}&ca={addresses[2]}", "status");

        Assert.Contains($"{addresses[2]} belongs to cluster c2.", json.Output, StringComparison.Ordinal);
        Assert.Contains("unreachable: it belongs to cluster c2", one.Output, StringComparison.Ordinal);
        Assert.Contains("\n2 of 3 voters reachable", one.Output, StringComparison.Ordinal);
        Assert.Equal(
            (2, $"Error: {addresses[0]} belongs to cluster c1 and {addresses[2]} to cluster c2; list addresses of only one cluster\n"),
            (both.ExitCode, both.Error));
    }

    [Fact]
    public async Task Status_NoQuorum_StillReportsAndFails()
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Put("/ctl/node/NODE2/addr", ScriptedPeer.DeadAddress());
        store.Put("/ctl/node/NODE3/addr", ScriptedPeer.DeadAddress());
        store.Report = report => report.Leader = "";

        // Requests that need a quorum are rejected.
        store.Before = (_, request) => request.Verb == DoozerVerb.Status || request.HasRev
            ? null
            : new Response { ErrCode = ServerError.Other, ErrDetail = "unavailable" };

        CommandResult table = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status");
        CommandResult document = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status", "--json");

        Assert.Equal((2, ""), (table.ExitCode, table.Error));
        Assert.Contains("\nNO QUORUM: 1 of 3 voters reachable\nStart the voters that are down. With 1 more of them", table.Output, StringComparison.Ordinal);
        Assert.Contains($"\n    doozerd recover -l {addresses[0]} -a ", table.Output, StringComparison.Ordinal);
        Assert.Equal(2, document.ExitCode);
        Assert.Contains("\"healthy\": false", document.Output, StringComparison.Ordinal);
    }

    /// <summary>On a container host, the other nodes' names do not resolve.</summary>
    [Theory]
    [InlineData("NODE1")]
    [InlineData("NODE2")]
    public async Task Status_PeersUnreachableOnlyFromTheClient_QuorumIsOk(string leader)
    {
        await using MemberStore store = Three(out string[] addresses);
        store.Put("/ctl/node/NODE2/addr", ScriptedPeer.DeadAddress());
        store.Put("/ctl/node/NODE3/addr", ScriptedPeer.DeadAddress());
        store.Report = report => report.Leader = leader;
        store.Before = (_, request) => request.Verb == DoozerVerb.Revision ? new Response { Rev = 9 } : null;

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}", "status");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.EndsWith(
            $"\n1 of 3 voters reachable from here, leader {leader}, quorum ok, but from here it cannot be seen whether another voter may fail\n", result.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Status_Secret_IsSentToEveryNode()
    {
        await using MemberStore store = Three(out string[] addresses);
        var shown = new System.Collections.Concurrent.ConcurrentBag<string>();
        store.Before = (id, request) =>
        {
            if (request.Verb != DoozerVerb.Access)
            {
                return null;
            }

            shown.Add($"{id} {request.Value.ToStringUtf8()}");
            return new Response();
        };

        CommandResult result = await CommandRun.OfAsync("-a", $"doozer:?ca={addresses[0]}&sk=key", "status");

        Assert.Equal(0, result.ExitCode);
        Assert.Equal(["NODE1 key", "NODE2 key", "NODE3 key"], shown.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task Wait_VoterReturns_ReportsTheReasonOnceAndThenPrintsTheStatus()
    {
        await using MemberStore store = Three(out string[] addresses);
        var run = new CommandRun();
        store.Before = (id, _) => id == "NODE3" && run.Pauses.Count < 3 ? new Response { ErrCode = ServerError.Other } : null;

        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={addresses[0]}", "status", "--wait"], []);

        Assert.Equal((0, "doozer: waiting: NODE3 is unreachable\n", 3), (result.ExitCode, result.Error, run.Pauses.Count));
        Assert.EndsWith("\n3 of 3 voters reachable, leader NODE1, quorum ok\n", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(4)]
    public async Task Wait_VoterFailsAfterSomeReports_SucceedsOnlyWithASurveyThatAllowsAStop(int answered)
    {
        await using MemberStore store = Three(out string[] addresses);
        var run = new CommandRun();
        int reports = 0;
        store.Before = (id, request) =>
        {
            if (id != "NODE3" || request.Verb != DoozerVerb.Status || run.Pauses.Count > 0)
            {
                return null;
            }

            reports++;
            return reports > answered ? new Response { ErrCode = ServerError.Other } : null;
        };

        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={addresses[0]}", "status", "--wait"], []);

        Assert.Equal(0, result.ExitCode);
        Assert.EndsWith("\n3 of 3 voters reachable, leader NODE1, quorum ok\n", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--wait", int.MaxValue, 0, 0)]
    [InlineData("--all-voters", 3, 0, 3)]
    [InlineData("--all-voters", int.MaxValue, 2, 4)]
    public async Task Wait_OneOfFiveVotersIsDown_WaitsForItOnlyOnRequest(string option, int downPauses, int exitCode, int pauses)
    {
        await using var store = new MemberStore();
        string[] nodes = ["NODE1", "NODE2", "NODE3", "NODE4", "NODE5"];
        string[] addresses = [.. nodes.Select(node => store.AddNode(node))];
        for (int slot = 0; slot < nodes.Length; slot++)
        {
            store.Put($"/ctl/cal/{slot}", nodes[slot]);
        }

        var run = new CommandRun();
        store.Before = (id, _) =>
            id == "NODE5" && run.Pauses.Count < downPauses ? new Response { ErrCode = ServerError.Other } : null;

        CommandResult result = await run.RunAsync(["-a", $"doozer:?ca={addresses[0]}", "status", option, "-t", "2s"], []);

        Assert.Equal((exitCode, pauses), (result.ExitCode, run.Pauses.Count));
    }

    [Fact]
    public async Task Wait_NoNodeAnswers_FailsAtTheTimeoutWithTheReason()
    {
        var run = new CommandRun();

        CommandResult result = await run.RunAsync(["status", "--wait", "--json", "-t", "2s"], []);

        Assert.Equal((2, 2.0), (result.ExitCode, run.Pauses.Sum(pause => pause.TotalSeconds)));
        Assert.Contains("\nError: after 2 s, no voter may stop: cannot connect", result.Error, StringComparison.Ordinal);
        Assert.Contains("\"voterMayFail\": false", result.Output, StringComparison.Ordinal);
    }

    private static MemberStore Three(out string[] addresses)
    {
        var store = new MemberStore();
        addresses = [store.AddNode("NODE1"), store.AddNode("NODE2"), store.AddNode("NODE3")];
        store.Put("/ctl/cal/0", "NODE1");
        store.Put("/ctl/cal/1", "NODE2");
        store.Put("/ctl/cal/2", "NODE3");
        return store;
    }
}
