using System.Net;
using Microsoft.Extensions.Options;
using Orleans.Configuration;
using Orleans.Doozer.TestingHost;
using Orleans.Doozer.Viewer;
using Orleans.Storage;

namespace Orleans.Doozer.SystemTests.FileKinds;

/// <summary>A cluster in this process with grain storages and the HTTP API, and a second one that receives copies.</summary>
public sealed class TwoClusters : IAsyncLifetime, IDisposable
{
    internal const string Storage = "plain";
    internal const string VersionedStorage = "versioned";
    internal const string KeyedStorage = "keyed";
    internal const string EncryptedStorage = "encrypted";
    private const string Secret = "the secret of the HTTP API";

    private readonly ViewerNode _node = new();
    private ViewerHost _web = null!;

    internal string Keys { get; } = EncryptionKeys.Generate();

    internal DoozerTestCluster Source { get; private set; } = null!;

    internal DoozerTestCluster Target { get; private set; } = null!;

    internal string Service => Source.GetService<IOptions<ClusterOptions>>(0).Value.ServiceId;

    internal string TargetService => Target.GetService<IOptions<ClusterOptions>>(0).Value.ServiceId;

    internal HttpClient Http { get; } = new() { DefaultRequestHeaders = { Authorization = new("Bearer", Secret) } };

    public async Task InitializeAsync()
    {
        var started = await Task.WhenAll(StartAsync(), StartAsync());
        Source = started[0];
        Target = started[1];
        _node.Serve(Source.Node(0).Services);
        _web = await ViewerHost.StartAsync(_node, new() { Address = new(IPAddress.Loopback, 0), ReadWriteSecret = Secret });
        Http.BaseAddress = _web.Address;
    }

    public async Task DisposeAsync()
    {
        await _web.DisposeAsync();
        await Task.WhenAll(Source.DisposeAsync().AsTask(), Target.DisposeAsync().AsTask());
    }

    public void Dispose()
    {
        Http.Dispose();
        _node.Dispose();
    }

    private Task<DoozerTestCluster> StartAsync() => DoozerTestCluster.StartAsync(1, options =>
    {
        options.StartTimeout = TestTimes.Hang;
        options.ConfigureNode = (_, node) => node.RequestTimeout = TestTimes.Hang;
        options.ConfigureSilo = silo => silo
            .AddDoozerGrainStorage(Storage, Configure)
            .AddDoozerGrainStorage(VersionedStorage, Configure)
            .AddDoozerGrainStorage(KeyedStorage, Configure)
            .AddDoozerGrainStorage(EncryptedStorage, storage =>
            {
                storage.Encrypt = true;
                storage.EncryptionKeys = EncryptionKeys.Parse(Keys);
            });
    });

    private void Configure(DoozerGrainStorageOptions storage)
    {
        storage.GrainStorageSerializer = new TextSerializer();
        storage.EncryptionKeys = EncryptionKeys.Parse(Keys);
    }

    private sealed class TextSerializer : IGrainStorageSerializer
    {
        public BinaryData Serialize<T>(T? input) => new($"{input}");

        public T Deserialize<T>(BinaryData input) => (T)(object)new Text { Value = input.ToString() };
    }
}

/// <summary>A grain state that is stored as its text, so that every route can read and write it.</summary>
internal sealed class Text
{
    public string? Value { get; set; }

    public override string ToString() => $"{Value}";
}
