using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Threading.Channels;
using Google.Protobuf;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Gateway.Verbs;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Runtime.Transfers;

namespace Orleans.Doozer.Gateway.Tests;

/// <summary>Tests FOLLOW with a credit. No response leaves the node before the last one, as if the client did not read.</summary>
public sealed class PushedPageTests : IDisposable
{
    private static readonly ByteString Stream = ByteString.CopyFrom(new byte[16]);
    private readonly ServiceProvider _services = new ServiceCollection().AddMetrics().BuildServiceProvider();
    private readonly FakeTimeProvider _time = new();
    private readonly TransferBudget _budget;
    private readonly Channel<OutgoingResponse> _sent = Channel.CreateUnbounded<OutgoingResponse>();
    private readonly SingleNodeStore _store = new();
    private readonly Session _session;
    private readonly RequestRunner _runner;

    public PushedPageTests()
    {
        _budget = new(128 << 20, _time);
        var metrics = new GatewayMetrics(_services.GetRequiredService<IMeterFactory>());
        var guards = new GatewayGuards(new(), new(NullLoggerFactory.Instance), TimeProvider.System) { Transfers = _budget };
        _session = new(_store, new(), metrics, guards, client: null);
        _runner = new(
            _session, response => _sent.Writer.TryWrite(response),
            new(_budget.Requests, Assert.Fail), new(_budget.Responses, Assert.Fail), metrics, NullLogger.Instance, "client");
    }

    public void Dispose() => _services.Dispose();

    [Theory]
    [InlineData(0, 1)]
    [InlineData(-1, 1)]
    [InlineData(3, 4)]
    [InlineData(int.MaxValue, 65)]
    public async Task Follow_MoreChangesThanCredit_StopsAndLeavesTheRestToTheNextRequest(int credit, int pages)
    {
        var revisions = await WatchAsync(Enumerable.Repeat("1", 70));

        Assert.Equal(revisions[..pages], await FollowAsync(credit));
        Assert.Equal([revisions[pages]], await FollowAsync(credit: 0));
        Assert.Equal(0, _budget.Pipelining.Used);
    }

    [Fact]
    public async Task Follow_SharedMemoryIsFull_PushesOnlyWithinTheConnectionsOwnWindow()
    {
        var revisions = await WatchAsync(Enumerable.Repeat("1", 70));
        _budget.Pipelining.Add(_budget.Pipelining.Limit);

        Assert.Equal(revisions[..RequestWindow.FreeRequests], await FollowAsync(credit: 64));
    }

    [Fact]
    public async Task Follow_LargePage_CompletesTheRequest()
    {
        var revisions = await WatchAsync(["1", new('x', 2 * TransferBudget.SmallBytes), "3"]);

        Assert.Equal(revisions[..2], await FollowAsync(credit: 64));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(64)]
    public async Task Follow_PageWaitsForMemory_IsReadAgainFromItsFirstChange(int credit)
    {
        _store.Set("/f", "before the watch");
        var revisions = await WatchAsync(Enumerable.Repeat(new string('x', 2 * TransferBudget.SmallBytes), 5));
        var call = new FollowCall { Stream = Stream, Limit = 2, Credit = credit };

        Assert.Equal([revisions[1]], await CallWithoutMemoryAsync(DoozerVerb.Follow, call));
        Assert.Equal([revisions[2]], await FollowAsync(credit: 0));
    }

    [Fact]
    public async Task Transaction_ResponseWaitsForMemory_IsNotRepeatedLikeAPage()
    {
        var revision = _store.Set("/f", new('x', 2 * TransferBudget.SmallBytes));
        var append = new TransactionWrite { Kind = (int)WriteKind.Append, Path = "/queue" };
        var call = new TransactionCall { Then = { append }, Reads = { "/f" } };

        Assert.Equal([revision + 1], await CallWithoutMemoryAsync(DoozerVerb.Transaction, call));
    }

    [Fact]
    public async Task Follow_NoFurtherChange_CompletesTheRequestWithAnEmptyPage()
    {
        var revisions = await WatchAsync(["1", "2"]);

        Assert.Equal([.. revisions, revisions[^1]], await FollowAsync(credit: 64));
    }

    /// <summary>Only a lower bound is asserted, which holds on a busy machine too.</summary>
    [Fact]
    public async Task Follow_PageIsPushedDuringTheWait_WaitsAsLongAgainAfterIt()
    {
        var wait = TimeSpan.FromMilliseconds(300);
        await WatchAsync(["1"]);
        var call = new FollowCall { Stream = Stream, Limit = 1, Credit = 64, WaitMs = (int)wait.TotalMilliseconds };
        var request = new ClientRequest(_session, new() { Value = call.ToByteString() }, _runner);
        var following = WatchStreamVerbs.FollowAsync(request);

        // Unrelated writes fill half of the first wait.
        while (Stopwatch.GetElapsedTime(request.PushedAt) < wait / 2)
        {
            _store.Nop();
        }

        _store.Set("/f", "2");
        await following.WaitAsync(TestTimes.Hang);

        Assert.True(Stopwatch.GetElapsedTime(request.PushedAt) > wait * 0.9);
    }

    [Fact]
    public async Task Follow_TokenIsUnconfirmed_LetsItsGateCheckEachPage()
    {
        var revisions = await WatchAsync(["1", "2"]);
        using var certificate = CreateClientCertificate();
        _session.UnconfirmedToken = new(_session, certificate, "token", TimeProvider.System);
        var call = new FollowCall { Stream = Stream, Limit = 1, Credit = 64 };

        var response = await WatchStreamVerbs.FollowAsync(new(_session, new() { Value = call.ToByteString() }, _runner));

        Assert.Equal(revisions[0], response.Rev);
        Assert.False(_sent.Reader.TryRead(out _));
    }

    /// <summary>Returns a certificate as a node receives it, without the private key, which Wine could not attach.</summary>
    private static X509Certificate2 CreateClientCertificate()
    {
        using var key = RSA.Create();
        var request = new CertificateRequest("CN=token", key, HashAlgorithmName.SHA256, RSASignaturePadding.Pkcs1);
        var signer = X509SignatureGenerator.CreateForRSA(key, RSASignaturePadding.Pkcs1);
        return request.Create(request.SubjectName, signer, DateTimeOffset.UnixEpoch, DateTimeOffset.UnixEpoch.AddDays(1), [1]);
    }

    /// <summary>Writes values, and opens a stream that starts with the first of them.</summary>
    private async Task<List<long>> WatchAsync(IEnumerable<string> values)
    {
        var revisions = values.Select(value => _store.Set("/f", value)).ToList();
        var pattern = new WatchedPattern { Glob = "/f", From = revisions[0] };
        await CallAsync(DoozerVerb.Watch, new WatchCall { Stream = Stream, Number = 1, Added = { pattern } });
        return revisions;
    }

    private Task<List<long>> FollowAsync(int credit) =>
        CallAsync(DoozerVerb.Follow, new FollowCall { Stream = Stream, Limit = 1, Credit = credit });

    /// <summary>Holds the memory for responses until the node reports that this request waits for it.</summary>
    private async Task<List<long>> CallWithoutMemoryAsync(int verb, IMessage call)
    {
        var awaited = new TaskCompletionSource();
        Task<List<long>> responses;
        using (new TransferClient(_budget.Responses, _ => awaited.TrySetResult()).Add(new(_budget.Responses.Limit)))
        {
            responses = CallAsync(verb, call);
            await Wait.UntilAsync(IsAwaited, "the response waits for memory");
        }

        return await responses;

        bool IsAwaited()
        {
            _time.Advance(TransferShare.StallTimeout);
            return awaited.Task.IsCompleted;
        }
    }

    /// <summary>Returns the revision of each response to a request.</summary>
    private async Task<List<long>> CallAsync(int verb, IMessage call)
    {
        await _runner.StartAsync(new IncomingRequest { Verb = verb, Tag = 7, Value = call.ToByteString() });
        var sent = new List<OutgoingResponse>();
        do
        {
            sent.Add(await _sent.Reader.ReadAsync().AsTask().WaitAsync(TestTimes.Hang));
        }
        while (sent[^1].Response.Continues);

        Assert.All(sent, each => Assert.Equal((7, ""), (each.Response.Tag, each.Response.ErrDetail)));
        Assert.Single(sent, each => each.HoldsSlot);
        _runner.OnSent(sent.Count, slots: 1);
        return sent.ConvertAll(each => each.Response.Rev);
    }
}
