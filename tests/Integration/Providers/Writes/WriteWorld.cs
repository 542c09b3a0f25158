using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging.Abstractions;
using Orleans.Configuration;
using Orleans.Doozer.KeyStore;
using Orleans.Doozer.Streaming;
using Orleans.Doozer.Streaming.Tests;
using Orleans.Doozer.Views.Tests;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Runs one <see cref="WriteCase"/> with the product's parts, on the product's state machine.</summary>
internal sealed class WriteWorld : IJointWrite, IGrainStorageSerializer, IDisposable
{
    public const string NewText = "new";

    private const string Provider = "events";
    private const string OldText = "old";

    private static readonly ValueCodec Codec = ValueCodec.Create(Batches.Keys);

    private readonly StateMachine _machine = new(new());
    private readonly ScriptedView _view = new();
    private readonly WriteCase _case;
    private readonly IDoozer _client;
    private readonly ServiceProvider _services;
    private readonly StreamAdapter _streams;
    private readonly GrainState<string> _holder = new(NewText);
    private bool _isTaken;

    public WriteWorld(WriteCase parts)
    {
        _case = parts;
        _client = ModelClient.Create(CommitAsync, path => Task.FromResult(View.GetEntry(path)));
        _services = CreateStreamServices(_client);
        _streams = new(_services, Provider);
        State = ScriptedView.StateOf(parts.HasLongName ? new('k', 300) : "own");
        var queued = Set(HandledPath, "batch");
        Mark = AppliedMarks.Decide(new(HandledPath, queued, 0), queued, MarkPath, marks: null, Codec)!;
        if (parts.Before == StoredBefore.State)
        {
            Expected = Set(State.Path, OldText);
            IssuedEtags.IssueAfterRead(_holder, Expected, new(Encoding.UTF8.GetBytes(OldText), default));
        }
        else if (parts.Before == StoredBefore.Tombstone)
        {
            Expected = Set(State.Path, Encoding.UTF8.GetString(OrleansFiles.Tombstone));
            IssuedEtags.IssueAfterEmptyRead(_holder, Expected);
        }

        Prepared = View.Revision;
    }

    public static string HandledPath { get; } = DoozerWrite.AppendedPath(Batches.Files.QueueOf(7), new(1));

    public static string MarkPath { get; } = AppliedMarks.PathOf(Batches.Files, HandledPath, "state");

    public StoredState State { get; }

    public MarkChange Mark { get; }

    /// <summary>Gets the revision of the state's file that the grain knows.</summary>
    public Revision Expected { get; } = Revision.Missing;

    /// <summary>Gets the store's revision when the write begins.</summary>
    public Revision Prepared { get; }

    public StoreView View => _machine.Current;

    public List<DoozerTransaction> Sent { get; } = [];

    public List<DoozerTransaction> Applied { get; } = [];

    public string? Etag => _holder.ETag;

    public StagedCommit? Commit { get; private set; }

    public static string FenceOf(int key) =>
        OrleansFiles.FenceFile("/grain/shop/Default", StableHash.ComputeHash(ValueOf(key)) % 1024);

    public Task RunAsync()
    {
        var storage = new DoozerGrainStorage(_client, _view.Follower.Source.Files, this, null!, _view.Time)
        {
            Codec = Codec,
            Encrypt = null,
        };
        List<StateCheck> checks = [.. Enumerable.Range(0, _case.Keys).Select(CreateCheck)];
        return new StateWrite<string>(storage, State, _holder, checks, _case.IsCommit ? this : null).RunAsync(default);
    }

    public void AddParts(IDoozer doozer, List<WritePart> parts)
    {
        var cause = _case.Handled == HandledBatch.None ? null : HandledPath;
        var batches = Enumerable.Range(0, _case.Batches).Select(queue => new OutgoingBatch(_streams, queue, [1], cause));
        Commit = new([.. batches], _case.Handled == HandledBatch.Mark ? Mark : null, Generation: 0);
        JointWrite.AddParts(doozer, [Commit], static _ => default, parts);
    }

    public void OnFailed(Exception failure) => throw new NotSupportedException("only the storage reports a failure");

    public BinaryData Serialize<T>(T? input) => new($"{input}");

    public T Deserialize<T>(BinaryData input) => (T)(object)input.ToString();

    public void Dispose()
    {
        _streams.Dispose();
        _services.Dispose();
        _view.Dispose();
    }

    private static string ValueOf(int key) => $"value {key}";

    private static ServiceProvider CreateStreamServices(IDoozer client) => new ServiceCollection()
        .AddSingleton(client)
        .AddSingleton(Batches.Serializer)
        .AddKeyedSingleton(DoozerClock.ServiceKey, TimeProvider.System)
        .Configure<ClusterOptions>(options => options.ServiceId = "shop")
        .Configure<DoozerStreamOptions>(Provider, options => options.EncryptionKeys = Batches.Keys)
        .AddKeyedSingleton(Provider, (services, _) => new StreamStore(services, Provider, cluster: null))
        .AddKeyedSingleton(Provider, (services, _) =>
            new StreamEncryption(services.GetRequiredKeyedService<StreamStore>(Provider), NullLogger.Instance))
        .BuildServiceProvider();

    private StateCheck CreateCheck(int key) => new(
        _view.Follower,
        (grain, _) => (grain, ValueOf(key)),
        new($"key {key}", _view.Follower) { CatchUpAsync = _ => Task.FromResult(CreateTable(key)) });

    private ViewTable CreateTable(int key)
    {
        var table = ViewTable.Empty with { Revision = View.Revision };
        var isTaken = _isTaken && key == _case.Keys - 1;
        return isTaken ? table.Apply([new("other", new("other", ValueOf(key), "row", View.Revision))]) : table;
    }

    private Task<TransactionResult> CommitAsync(DoozerTransaction transaction)
    {
        Sent.Add(transaction);
        if (Sent.Count == 1)
        {
            InjectFaults();
        }

        if (_case.Has(WriteFaults.NameRecordDenied) && transaction.Then.Any(write => OrleansFiles.IsNameRecord(write.Path)))
        {
            throw DoozerException.From(DoozerErrorCode.AccessDenied, null);
        }

        var isHandlers = transaction.If.Any(condition => condition.Path == HandledPath);
        if (_case.Has(WriteFaults.NoRoomForEvents) && !isHandlers)
        {
            throw new DoozerException(DoozerErrorCode.LimitExceeded, "full") { IsFull = true };
        }

        var revision = Apply(transaction);
        if (revision is not null)
        {
            Applied.Add(transaction);
        }

        return Task.FromResult(new TransactionResult(revision is not null, revision ?? View.Revision, []));
    }

    private void InjectFaults()
    {
        var marker = Batches.Files.EncryptionMarker;
        (WriteFaults Fault, Action Inject)[] faults =
        [
            (WriteFaults.StateReencoded, () => Set(State.Path, Encrypt(OldText))),
            (WriteFaults.TombstoneExpired, () => Apply(new([], [new(WriteKind.Delete, State.Path)], []))),
            (WriteFaults.StateChanged, () => Set(State.Path, "changed")),
            (WriteFaults.FirstFenceMoved, () => Set(FenceOf(0), "")),
            (WriteFaults.LastValueTaken, () => Set(FenceOf(_case.Keys - 1), "")),
            (WriteFaults.EncryptionChanged, () => Set(marker, Encrypt("marker"))),
            (WriteFaults.BatchLeft, () => Apply(new([], [new(WriteKind.Delete, HandledPath)], []))),
        ];
        foreach (var (_, inject) in faults.Where(each => _case.Has(each.Fault)))
        {
            inject();
        }

        _isTaken = _case.Has(WriteFaults.LastValueTaken);

        static string Encrypt(string text) =>
            Encoding.UTF8.GetString(Codec.Encode("/", Encoding.UTF8.GetBytes(text), compress: false, encrypt: true).Span);
    }

    private Revision Set(string path, string text) =>
        Apply(new([], [new(WriteKind.Set, path, Encoding.UTF8.GetBytes(text))], []))!.Value;

    private Revision? Apply(DoozerTransaction transaction)
    {
        var command = CommandCodec.Encode(new Command(null, transaction));
        var outcome = Assert.Single(_machine.Apply(_machine.Applied.Next, BatchCodec.Encode([command], timeMs: 1)));
        Assert.True(outcome.Error is DoozerErrorCode.None or DoozerErrorCode.RevisionMismatch, $"{outcome.Error}");
        return outcome.Error == DoozerErrorCode.None ? outcome.Revision : null;
    }
}
