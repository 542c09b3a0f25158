using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using Google.Protobuf;
using Microsoft.AspNetCore.Connections;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime.Transfers;
using Orleans.Doozer.Gateway.Tests.Support;

namespace Orleans.Doozer.Gateway.Tests;

public sealed class TransferTests
{
    private readonly TransferBudget _budget = new(128 << 20, new FakeTimeProvider());
    private readonly Random _random = new(1);

    [Fact]
    public void Encode_NestedLargeValues_DecodesToTheSameMessageWithoutCopyingThem()
    {
        IMessage[] bodies =
        [
            new ReadAnswer { Revision = 7, More = true, Files = { File(1), File(70_000), File(0), File(5000) } },
            new FollowAnswer
            {
                Next = 9,
                Changes =
                {
                    new FileChange { Kind = 2, File = File(0), Previous = File(5000) },
                    new FileChange { File = File(9000) },
                },
            },
            new TransactionAnswer { Found = { new TransactionFound(), new TransactionFound { Value = File(5000).Value } } },
        ];
        foreach (var body in bodies)
        {
            var expected = body.ToByteString();
            var response = new Response { Tag = 4 };
            var size = SplicedMessage.Measure(response, body);

            var encoded = SplicedMessage.Encode(response, body);

            var bytes = encoded.Parts.SelectMany(part => part.ToArray()).ToArray();
            var decoded = Response.Parser.ParseFrom(bytes);
            Assert.Equal((4, bytes.Length), (decoded.Tag, encoded.Length));
            Assert.Equal(expected, body.Descriptor.Parser.ParseFrom(decoded.Value).ToByteString());
            Assert.InRange(size.OwnBytes, 1, 200);
            Assert.All(size.Values, value => Assert.Contains(encoded.Parts, part => part.Equals(value)));
        }
    }

    [Fact]
    public async Task Get_SharesAreFull_SmallResponsesOvertakeTheLargeOne()
    {
        await using var services = new ServiceCollection().AddMetrics().BuildServiceProvider();
        var store = new SingleNodeStore();
        await store.WriteAsync(new(store.NewRequestId(), WriteKind.Set, "/large", new byte[500_000], Revision.Clobber), default);
        var held = new TransferClient(_budget.Responses, Assert.Fail).Add(new(_budget.Responses.Limit));
        _budget.Pipelining.Add(_budget.Pipelining.Limit);
        var input = new Pipe();
        var output = new Pipe();
        var guards = new GatewayGuards(new(), new(NullLoggerFactory.Instance), TimeProvider.System) { Transfers = _budget };
        var serving = new GatewayConnection(
            new DefaultConnectionContext { Transport = new Duplex(input.Reader, output.Writer) }, store, new(),
            new(services.GetRequiredService<IMeterFactory>()), guards, NullLogger.Instance, TimeProvider.System).RunAsync();

        await input.Writer.WriteAsync(
            RawClient.Frame(
                [Messages.Get("/large", tag: 0), .. Enumerable.Range(1, 100).Select(tag => Messages.Get("/none", tag: tag))]));

        for (var i = 0; i < 100; i++)
        {
            Assert.NotEqual(0, (await ReceiveAsync(output)).Tag);
        }

        held.Dispose();
        Assert.Equal(500_000, (await ReceiveAsync(output)).Value.Length);
        await input.Writer.CompleteAsync();
        await serving.WaitAsync(TestTimes.Hang);
        Assert.Equal((0, _budget.Pipelining.Limit), (_budget.Responses.Used, _budget.Pipelining.Used));
    }

    [Fact]
    public void Window_OneConnectionBorrowedEverything_AnotherKeepsItsFreeRequests()
    {
        RequestWindow[] windows = [new(_budget.Pipelining), new(_budget.Pipelining)];

        var admitted = windows.Select(window => Enumerable.Range(0, 2000).Count(_ => window.TryEnter() is null));

        Assert.Equal([1024 + RequestWindow.FreeRequests, RequestWindow.FreeRequests], admitted.ToList());
        windows[0].Close();
        Assert.Equal(0, _budget.Pipelining.Used);
    }

    private static async Task<Response> ReceiveAsync(Pipe pipe)
    {
        using var timeout = new CancellationTokenSource(TestTimes.Hang);
        var header = new byte[sizeof(int)];
        await pipe.Reader.AsStream().ReadExactlyAsync(header, timeout.Token);
        var frame = new byte[BinaryPrimitives.ReadInt32BigEndian(header)];
        await pipe.Reader.AsStream().ReadExactlyAsync(frame, timeout.Token);
        return Response.Parser.ParseFrom(frame);
    }

    private FileState File(int length)
    {
        var value = new byte[length];
        _random.NextBytes(value);
        return new() { Path = $"/{length}", Rev = length, Author = "a", Value = ByteString.CopyFrom(value) };
    }

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
