using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests addresses that belong to two different clusters, either initially or after a reconnect.</summary>
public sealed class TwoClustersTests
{
    [Theory]
    [InlineData("get /x")]
    [InlineData("-r 5 get /x")]
    [InlineData("set /x 0 v")]
    [InlineData("watch /x")]
    [InlineData("wait -r 5 /x")]
    [InlineData("find /")]
    [InlineData("locks")]
    public async Task Uri_SpansTwoClusters_IsRejectedWhicheverIsContacted(string line)
    {
        int writes = 0;
        await using var one = Node("one", 50, ["127.0.0.1:1"], _ => writes++);
        await using var two = Node("two", 7, ["127.0.0.1:2"], _ => writes++);

        CommandResult result = await CommandRun.OfAsync(["-a", $"{one.Uri}&ca={two.Address}", .. line.Split(' ')]);

        Assert.Equal((2, "", 0), (result.ExitCode, result.Output, writes));
        Assert.EndsWith(
            $"{one.Address} to one; {two.Address} to two; list the addresses of only one cluster\n",
            result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Uri_OtherAddressBelongsToAMember_IsNotQueried()
    {
        await using var other = Node("one", 50, [], _ => { });
        await using var asked = Node("one", 50, [other.Address], _ => { });

        Assert.Equal(0, (await CommandRun.OfAsync("-a", $"{asked.Uri}&ca={other.Address}", "get", "/x")).ExitCode);
        Assert.Equal((1, 0), (asked.Connections, other.Connections));
    }

    [Fact]
    public async Task Uri_ForwardedPortAndDeadNodeAndOldNode_AreNotErrors()
    {
        await using var forwarded = Node("one", 50, ["10.0.0.2:8046"], _ => { });
        await using var old = ScriptedPeer.Answering(_ => new Response());
        await using var asked = Node("one", 50, ["10.0.0.1:8046", "10.0.0.2:8046"], _ => { });

        CommandResult result = await CommandRun.OfAsync(
            "-a", $"{asked.Uri}&ca={forwarded.Address}&ca={ScriptedPeer.DeadAddress()}&ca={old.Address}", "get", "/x");

        Assert.Equal((0, "v", ""), (result.ExitCode, result.Output, result.Error));
    }

    [Fact]
    public async Task Watch_AnotherClusterAtTheNextAddress_ResumesOnItsOwnCluster()
    {
        using var stop = new CancellationTokenSource();
        int asked = 0;
        await using var otherCluster = Node("other", 7, [], _ => { }, _ => asked++);
        await using var own = Node("own", 50, [], _ => { }, _ => stop.Cancel());
        await using var first = new ScriptedPeer(async connection =>
        {
            while (await connection.ReceiveAsync() is { Verb: not DoozerVerb.Follow } request)
            {
                await connection.AnswerAsync(request, Answer(request, "own", 40, [otherCluster.Address, own.Address]));
            }
        })
        {
            IsOld = false,
        };

        CommandResult result = await new CommandRun().RunAsync(
            ["-a", $"{first.Uri}&ca={otherCluster.Address}&ca={own.Address}", "watch", "/*"], [], stop.Token);

        Assert.Equal((0, "", 0, 1), (result.ExitCode, result.Error, asked, otherCluster.Connections));
    }

    /// <summary>Creates a node that reports its cluster, revision and members.</summary>
    private static ScriptedPeer Node(string cluster, long revision, string[] members, Action<Request> onWrite, Action<Request>? onWait = null) =>
        new(connection => connection.AnswerAllAsync(request =>
        {
            if (request.Verb is DoozerVerb.Set or DoozerVerb.Transaction)
            {
                onWrite(request);
            }
            else if (request.Verb == DoozerVerb.Follow)
            {
                onWait?.Invoke(request);
            }

            return Answer(request, cluster, revision, members);
        }))
        {
            IsOld = false,
        };

    private static Response Answer(Request request, string cluster, long revision, string[] members) => request.Verb == DoozerVerb.Status
        ? new Response { Value = new StatusReport { ClusterId = cluster, Revision = revision, Joined = true, Members = { members } }.ToByteString() }
        : request.Verb == DoozerVerb.Follow ? new Response { Value = new FollowAnswer { Next = revision + 1 }.ToByteString() }
        : new Response { Path = "/x", Rev = revision, Flags = DoozerFlag.Set, Value = ByteString.CopyFromUtf8("v") };
}
