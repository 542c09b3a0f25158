using Google.Protobuf;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using static Orleans.Doozer.Gateway.Tests.Support.Messages;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests TXN and LEASE. The store starts with six revisions.</summary>
public sealed class TransactionVerbTests
{
    private const int Set = (int)WriteKind.Set;
    private static readonly LeaseId Lease = new(0x1234);

    [Theory]
    [InlineData(7, true, 9, "new", "")]
    [InlineData(8, false, 8, "old", "wrong")]
    public async Task Transaction_Conditions_SelectTheBranchAndReadsReflectIt(long revision, bool succeeds, long last, string file, string other)
    {
        await using var host = await GatewayHost.StartAsync();
        host.Store.Set("/f", "old");
        await using var client = await host.ConnectAsync();

        var answer = await CommitAsync(client, new TransactionCall
        {
            Compares = { new TransactionCompare { Path = "/f", Kind = (int)CompareKind.At, Revision = revision } },
            Then = { Write(Set, "/f", "new"), Write((int)WriteKind.Append, "/queue", "job") },
            Otherwise = { Write(Set, "/other", "wrong") },
            Reads = { "/f", "/other", "/queue" },
        });

        Assert.Equal((succeeds, last), (answer.Succeeded, answer.Revision));
        Assert.Equal((file, other), (answer.Found[0].Value.ToStringUtf8(), answer.Found[1].Value.ToStringUtf8()));
        Assert.Equal(succeeds ? (-2, 1) : (0, 0), (answer.Found[2].Rev, answer.Found[2].Len));
        Assert.Equal(succeeds ? "job" : "", (await client.CallAsync(Get("/queue/0000000000000009"))).Value.ToStringUtf8());
    }

    [Fact]
    public async Task Transaction_RetriedOnAnotherConnection_ReturnsTheOriginalResponse()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var first = await host.ConnectAsync();
        await using var second = await host.ConnectAsync();
        var call = new TransactionCall
        {
            Then = { Write((int)WriteKind.Append, "/queue", "job") },
            Id = new TransactionId { Client = ByteString.CopyFrom(new byte[16]), Sequence = 1, Since = 0 },
        };

        Assert.Equal(7, (await CommitAsync(first, call)).Revision);
        host.Store.Set("/f", "");
        Assert.Equal(7, (await CommitAsync(second, call)).Revision);
        Assert.Equal(8, host.Store.Current.Revision.Value);
    }

    [Fact]
    public async Task Transaction_ReadsExceedTheResponseLimit_OmitsValuesForALaterGet()
    {
        await using var host = await GatewayHost.StartAsync(options => options.MaxValueBytes = 10);
        host.Store.Set("/a", "12345678");
        host.Store.Set("/b", "12345678");
        await using var client = await host.ConnectAsync();

        var answer = await CommitAsync(client, new TransactionCall { Reads = { "/a", "/b" } });

        Assert.Equal([(7, 8, true), (8, 8, false)], answer.Found.Select(found => (found.Rev, found.Len, found.HasValue)));
    }

    public static TheoryData<string, string> Refused => new()
    {
        { "a condition without a kind", "a kind of condition or write" },
        { "a condition of the future", "a kind of condition or write" },
        { "a write without a kind", "a kind of condition or write" },
        { "a write of the future", "a kind of condition or write" },
        { "a field of the future", "field that this node's version" },
        { "garbage", "the value is not a valid TransactionCall" },
        { "a short client id", "has 3 bytes" },
        { "too much", "limit exceeded: the values total 1048577 bytes" },
        { "a lease that has ended", "lease" },
    };

    [Theory]
    [MemberData(nameof(Refused))]
    public async Task Transaction_Malformed_IsRejectedWithoutSideEffects(string problem, string expected)
    {
        var call = new TransactionCall { Then = { Write(Set, "/f", "v") } };
        switch (problem)
        {
            case "a condition without a kind":
                call.Compares.Add(new TransactionCompare { Path = "/f" });
                break;
            case "a condition of the future":
                call.Compares.Add(new TransactionCompare { Path = "/f", Kind = 6 });
                break;
            case "a write without a kind":
                call.Otherwise.Add(new TransactionWrite { Path = "/g" });
                break;
            case "a write of the future":
                call.Then.Add(Write(6, "/g", ""));
                break;
            case "a short client id":
                call.Id = new TransactionId { Client = ByteString.CopyFromUtf8("abc") };
                break;
            case "too much":
                call.Then.Add(Write(Set, "/g", new string('x', 1024 * 1024)));
                break;
            case "a lease that has ended":
                call.Then[0].Lease = Lease.Value;
                break;
        }

        // Field 99 with the value 1.
        byte[] bytes = problem == "garbage" ? [0xff, 1, 2] : [.. call.ToByteArray(), .. problem == "a field of the future" ? new byte[] { 0x98, 6, 1 } : []];
        await using var host = await GatewayHost.StartAsync();
        await using var client = await host.ConnectAsync();

        var answer = await client.CallAsync(Body(DoozerVerb.Transaction, bytes));

        Assert.Equal((int)DoozerErrorCode.Other, answer.ErrCode);
        Assert.Contains(expected, answer.ErrDetail, StringComparison.Ordinal);
        Same(Answer(rev: 6), await client.CallAsync(Ask(DoozerVerb.Revision)));
    }

    [Fact]
    public async Task Transaction_RejectedByTheStore_ReportsTheReason()
    {
        await using var host = await GatewayHost.StartAsync();
        host.Store.OnWrite = _ => Task.FromResult<WriteReply?>(new(DoozerErrorCode.BadPath, "the path '/a b' has a blank", default, 0));
        await using var client = await host.ConnectAsync();

        var answer = await client.CallAsync(Body(DoozerVerb.Transaction, new TransactionCall().ToByteArray()));

        Same(WithReason(Error(DoozerErrorCode.BadPath, "the path '/a b' has a blank")), answer);
    }

    [Fact]
    public async Task Lease_GrantedInspectedRenewedAndRevoked_ReportsTheRemainingTime()
    {
        await using var host = await GatewayHost.StartAsync();
        await using var client = await host.ConnectAsync();
        var bound = Write(Set, "/f", "v");
        bound.Lease = Lease.Value;
        await CommitAsync(client, new TransactionCall { Then = { Write(Set, Lease.Path, "5000 me"), bound } });

        foreach (var renew in new[] { false, true })
        {
            var call = new LeaseCall { Leases = { Lease.Value, 99 }, Prolong = renew };
            var answer = await client.CallAsync(Body(DoozerVerb.Lease, call.ToByteArray()));
            Assert.Equal([5000, -1], LeaseAnswer.Parser.ParseFrom(answer.Value).RemainingMs);
        }

        await CommitAsync(client, new TransactionCall { Then = { Write((int)WriteKind.Delete, Lease.Path, "") } });
        Same(Answer(rev: 0, value: ""), await client.CallAsync(Get("/f")));
    }

    [Fact]
    public async Task Lease_ReadOnlyClient_CanInspectButNotRenew()
    {
        await using var host = await GatewayHost.StartAsync(options => (options.ReadWriteSecret, options.ReadOnlySecret) = ("rw", "ro"));
        await using var client = await host.ConnectAsync();
        await client.CallAsync(Access("ro"));

        Assert.False((await client.CallAsync(Body(DoozerVerb.Lease, new LeaseCall { Leases = { 1 } }.ToByteArray()))).HasErrCode);
        Same(WithReason(Denied(), DoozerErrorCode.AccessDenied), await client.CallAsync(Body(DoozerVerb.Lease, new LeaseCall { Leases = { 1 }, Prolong = true }.ToByteArray())));
    }

    private static TransactionWrite Write(int kind, string path, string value) =>
        new() { Kind = kind, Path = path, Value = ByteString.CopyFromUtf8(value) };

    private static Request Body(int verb, byte[] value)
    {
        var request = Ask(verb);
        request.Value = ByteString.CopyFrom(value);
        return request;
    }

    private static async Task<TransactionAnswer> CommitAsync(RawClient client, TransactionCall call)
    {
        var answer = await client.CallAsync(Body(DoozerVerb.Transaction, call.ToByteArray()));
        Assert.False(answer.HasErrCode, answer.ErrDetail);
        return TransactionAnswer.Parser.ParseFrom(answer.Value);
    }
}
