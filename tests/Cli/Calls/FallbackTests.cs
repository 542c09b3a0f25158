using Doozer.Cli.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Commands against nodes that are old or partitioned.</summary>
public sealed class FallbackTests
{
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
}
