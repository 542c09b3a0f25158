using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Commands against nodes that are old or partitioned.</summary>
public sealed class FallbackTests
{
    [SkippableFact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Lock_NodeLacksReadAndFollow_WaitsForTheHolderWithTheOriginalVerbs()
    {
        Skip.If(OperatingSystem.IsWindows(), "the command needs a POSIX shell");
        await using GatewayHost host = await GatewayHost.StartAsync();
        await using var old = new ScriptedPeer(connection => ForwardOldVerbsAsync(connection, $"{host.Address}")) { IsOld = false };
        string[] others = [.. Enumerable.Range(1, 5).Select(number => $"/lock/job/{number:d16}")];
        Array.ForEach(others, path => host.Store.Set(path, "somebody"));

        Assert.Equal(124, (await CommandRun.OfAsync("-a", old.Uri, "lock", "-t", "0", "job", "--", "true")).ExitCode);
        Task<CommandResult> waiting = CommandRun.OfAsync("-a", old.Uri, "lock", "job", "--", "sh", "-c", "exit 7");
        await host.Store.Watching.UntilAsync(1);
        Array.ForEach(others[1..], path => host.Store.Delete(path));
        Assert.False(waiting.IsCompleted);
        host.Store.Delete(others[0]);

        Assert.Equal((7, ""), ((await waiting).ExitCode, (await waiting).Error));
        Assert.Equal(0, host.Store.Current.Stat("/lock").Length);
    }

    /// <summary>The transaction may have been applied, so it must not be sent again as a SET, which has no id.</summary>
    [Fact]
    public async Task Set_TransactionIsLostAndTheNextNodeLacksThem_OutcomeIsUnknown()
    {
        int requests = 0;
        await using var first = new ScriptedPeer(async connection =>
        {
            await connection.AnswerAsync(await connection.ExpectAsync(DoozerVerb.Status), new Response());
            await connection.ExpectAsync(DoozerVerb.Transaction);
        })
        { IsOld = false };
        await using var old = ScriptedPeer.Answering(_ => new Response { Rev = ++requests });

        CommandResult result = await CommandRun.OfAsync("-a", $"{first.Uri}&ca={old.Address}", "add", "/x", "v");

        Assert.Equal((2, 0), (result.ExitCode, requests));
        Assert.StartsWith("Error: outcome unknown: ", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Scheduled)]
    public async Task Dump_OldNodeListsFilesForever_FailsAtTheLimit()
    {
        await using var old = ScriptedPeer.Answering(_ => new Response { Path = "/x", Rev = 3 });

        CommandResult result = await CommandRun.OfAsync("-a", old.Uri, "dump", "/x");

        Assert.Equal((2, "Error: OTHER: more than 20000 files match /x\n"), (result.ExitCode, result.Error));
    }

    /// <summary>Serves the verbs of 63f64b3 from a current gateway.</summary>
    private static async Task ForwardOldVerbsAsync(PeerConnection client, string gateway)
    {
        Assert.True(ServerAddress.TryParse(gateway, out ServerAddress address));
        using WireConnection node = await WireConnection.OpenAsync(address, CancellationToken.None);
        Task answering = Task.CompletedTask;
        var gate = new Lock();
        while (true)
        {
            _ = ForwardAsync(await client.ReceiveAsync());
        }

        async Task ForwardAsync(Request request)
        {
            Response response = request.Verb > DoozerVerb.Snapshot
                ? new Response { ErrCode = ServerError.UnknownVerb }
                : await node.CallAsync(request.Clone(), CancellationToken.None);
            lock (gate)
            {
                answering = answering.ContinueWith(_ => client.AnswerAsync(request, response), TaskScheduler.Default).Unwrap();
            }
        }
    }
}
