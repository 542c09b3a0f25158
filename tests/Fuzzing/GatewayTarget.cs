using System.Buffers;
using System.Buffers.Binary;
using System.Diagnostics.Metrics;
using System.IO.Pipelines;
using System.Net;
using System.Security.Cryptography.X509Certificates;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Consensus;
using Orleans.Doozer.Gateway;
using Orleans.Doozer.Gateway.Connections;
using Orleans.Doozer.Gateway.Hosting;
using Orleans.Doozer.Gateway.Protocol;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Runtime;
using Orleans.Doozer.Security;

namespace Orleans.Doozer.Fuzzing;

/// <summary>Fuzzes the doozer protocol port, and checks that no caller reads or writes without permission.</summary>
internal sealed class GatewayTarget : ITarget
{
    private const string Hidden = "TOPSECRET";
    private const int MaxReusedWatchBytes = 1 << 16;
    private const int TurnsOfAWatch = 8;
    private const string ReadSecret = "a secret for reading";
    private static readonly TimeSpan Never = TimeSpan.FromDays(1);
    private static readonly DoozerGatewayOptions Open = new() { DrainTimeout = Never, OtherStores = { "other" } };
    private static readonly DoozerGatewayOptions Closed = new()
    {
        DrainTimeout = Never,
        OtherStores = { "other" },
        ReadWriteSecret = "a secret for writing",
        ReadOnlySecret = ReadSecret,
    };

    private readonly ErrorRecorder _alarm = new();
    private readonly ILogger _logger;
    private readonly GatewayMetrics _metrics;
    private readonly GatewayGuards _guards;
    private readonly X509Certificate2 _certificate;
    private readonly AccessEntry _entry;
    private SingleNodeStore? _unchanged;
    private uint _address;

    /// <summary>Creates the target.</summary>
    /// <param name="readable">The glob that an access token may read, in addition to its own files.</param>
    public GatewayTarget(string readable = "/pub/**")
    {
        var token = AccessToken.Create("tok", ClusterIdentity.FromSecret(ClusterSecret.Create()));
        _certificate = ClusterIdentity.FromToken(token).ForClient("").ClientCertificateContext!.TargetCertificate;
        _entry = new(token.Key, [readable], ["/own/**"], false);
        _logger = _alarm.Factory.CreateLogger("");
        _metrics = new(new ServiceCollection().AddMetrics().BuildServiceProvider().GetRequiredService<IMeterFactory>());
        _guards = new(new(Time), new(Open.MaxWaitingOfAddress), new(Open.MaxWaitingOfToken), new(_alarm.Factory, Time));
    }

    /// <summary>The kinds of caller. The first applies without secrets, the last when the port uses TLS.</summary>
    private enum Caller
    {
        Anybody,
        Stranger,
        Reader,
        TokenHolder,
        Plain,
    }

    public FakeTimeProvider Time { get; } = new();

    public IReadOnlyList<string> Callers { get; } = Enum.GetNames<Caller>();

    public IEnumerable<Input> Seeds => Enum.GetValues<Caller>().SelectMany(caller => GatewayTraffic.Sessions.Select(frames => new Input((int)caller, frames)));

    public async Task<string?> ServeAsync(Input input)
    {
        var caller = (Caller)input.Caller;
        var store = _unchanged ?? NewStore();
        _unchanged = null;
        var before = store.Current.Revision;
        var others = new OtherStores();
        var (there, back) = (new Pipe(new(pauseWriterThreshold: 0)), new Pipe(new(pauseWriterThreshold: 0)));
        var connection = new DefaultConnectionContext("1", new Line(there.Reader, back.Writer), new Line(back.Reader, there.Writer))
        {
            RemoteEndPoint = new IPEndPoint(_address = unchecked(_address + 0x9E3779B1), 1),
        };
        if (caller == Caller.TokenHolder)
        {
            connection.Features.Set<ITlsConnectionFeature>(new TlsConnectionFeature { ClientCertificate = _certificate });
        }

        var options = caller is Caller.Stranger or Caller.Reader ? Closed : Open;
        var serving = caller == Caller.Plain
            ? PlaintextDetector.RejectPlaintextAsync(connection, _ => Task.CompletedTask, TimeProvider.System)
            : new GatewayConnection(connection, store, options, _metrics, _guards, _logger, Time, others).RunAsync();
        var frames = caller == Caller.Reader ? [$"2:99 5:\"{ReadSecret}\"", .. input.Frames] : input.Frames;
        await SendAsync(there.Writer, frames, input.Damage([.. frames.SelectMany(Encode)]));
        await there.Writer.CompleteAsync();
        await serving;
        await back.Writer.CompleteAsync();

        // Building a store takes longer than most inputs. One that has used up its watches' memory would hide code paths.
        if (store.WritesBegun.Value == 0 && store.WatchMemory.Used < MaxReusedWatchBytes)
        {
            _unchanged = store;
        }

        // A wrong secret occupies a throttle slot for one second.
        Time.Advance(TimeSpan.FromSeconds(1));
        var client = connection.RemoteEndPoint;
        if (!_guards.AddressWaits.TryAdd(client, Open.MaxWaitingOfAddress))
        {
            return "a wait leaked after its client disconnected";
        }

        _guards.AddressWaits.Remove(client, Open.MaxWaitingOfAddress);
        return _alarm.Take() ?? (back.Reader.TryRead(out var answers) ? JudgeAnswers(caller, answers.Buffer) : null) ?? JudgeStore(caller, store, before) ?? others.FindViolation(caller);
    }

    /// <summary>Pipelines the frames, but pauses after each WATCH, because a FOLLOW that overtakes it finds no stream.</summary>
    private static async Task SendAsync(PipeWriter writer, string[] frames, ReadOnlyMemory<byte> bytes)
    {
        foreach (var frame in frames)
        {
            var length = Math.Min(Encode(frame).Length, bytes.Length);
            writer.Write(bytes.Span[..length]);
            bytes = bytes[length..];
            if (frame.Contains($"2:{Protocol.Wire.DoozerVerb.Watch}", StringComparison.Ordinal))
            {
                await writer.FlushAsync();
                for (var turn = 0; turn < TurnsOfAWatch; turn++)
                {
                    await Task.Yield();
                }
            }
        }

        await writer.WriteAsync(bytes);
        await Task.Yield();
    }

    private static byte[] Encode(string frame)
    {
        byte[] bytes = [0, 0, 0, 0, .. ProtobufText.Encode(frame)];
        BinaryPrimitives.WriteInt32BigEndian(bytes, bytes.Length - sizeof(int));
        return bytes;
    }

    private static string? JudgeAnswers(Caller caller, ReadOnlySequence<byte> answers)
    {
        while (FrameReader.TryRead(ref answers, int.MaxValue, out var frame, out _) == FrameStatus.Complete)
        {
            var answer = Response.Parser.ParseFrom(frame);
            if ((caller is Caller.Stranger or Caller.TokenHolder && frame.ToArray().AsSpan().IndexOf("TOPSECRET"u8) >= 0)
                || (caller == Caller.Plain && !answer.HasErrCode))
            {
                return $"an unauthorized caller received {answer}";
            }
        }

        return answers.IsEmpty ? null : "the last response is truncated";
    }

    private static string? JudgeStore(Caller caller, SingleNodeStore store, Revision before)
    {
        if (caller is Caller.Anybody || store.Current.Revision == before)
        {
            return null;
        }

        // Any caller that knows a lease's ID may use the lease.
        var changes = store.WatchAsync(new("/**", before.Next, TimeSpan.Zero, int.MaxValue), CancellationToken.None).Result.Events;
        return Array.Find(changes, change => caller != Caller.TokenHolder || !(change.Path.StartsWith("/own/", StringComparison.Ordinal)
            || change.Path.StartsWith("/ctl/lease/", StringComparison.Ordinal) || change.Path == "/")) is { } wrong ? $"an unauthorized caller changed {wrong.Path}" : null;
    }

    private SingleNodeStore NewStore()
    {
        var store = new SingleNodeStore();
        store.Set(AccessEntry.PathOf("tok"), _entry.ToString());
        store.Set("/own/a", "own");
        store.Set("/pub/a", "pub");
        store.Set("/sec/a", Hidden);
        store.Set($"/sec/{Hidden}", "");
        return store;
    }

    /// <summary>A second store on the node, for which no access token is valid.</summary>
    private sealed class OtherStores : IStoreNodes
    {
        private SingleNodeStore? _store;
        private Revision _before;

        public NodeId Self { get; } = NodeId.Parse(SingleNodeStore.SelfId);

        public IStoreNode Get(string store)
        {
            _store = new() { Store = store };
            _before = new(_store.Set("/own/a", Hidden));
            return _store;
        }

        public string? FindViolation(Caller caller) =>
            caller is Caller.Anybody || _store is null || _store.Current.Revision == _before ? null : "an unauthorized caller changed another store";
    }

    private sealed record Line(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
