using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using System.Net;
using System.Text;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Providers.Streams.Common;
using Orleans.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>What a provider keeps besides its events, and which silos read them.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamUpkeepTests
{
    [Fact]
    public async Task Streams_WithoutExplicitSubscribers_LeaveNoRecordAndReportWhatIsDropped()
    {
        await using var application = new StreamApplication();
        var drops = new ConcurrentQueue<long>();
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "doozer.stream.dropped")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, count, _, _) => drops.Enqueue(count));
        listener.Start();
        await application.StartAsync();
        var keys = KeysInOneQueue("mistyped", "key", 20);

        await application.PublishAsync(keys, [0]);
        await application.PublishAsync(keys, [0], "mistyped");

        await application.ExpectAsync(keys, [0]);
        await application.UntilFilesAsync(queued: 0);
        Assert.False((await application.Store.StatAsync("/grain")).Exists);
        Assert.Single(application.Log.All, line => line.Contains("mistyped/key"));
        Assert.True(drops.Sum() >= keys.Length);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Event_NoSiloHasItsRecordedSubscriber_WaitsForTheClassOrFails(bool classReturns)
    {
        var hasClass = true;
        await using var application = new StreamApplication
        {
            AttemptTime = classReturns ? TimeSpan.FromHours(1) : TimeSpan.FromMilliseconds(100),
            Configure = options => options.OnDisk = true,
            AddToSilo = silo => silo.AddDoozerStreams(Provider).Services.PostConfigure<GrainTypeOptions>(
                types => types.Classes.RemoveWhere(type => type == typeof(ImplicitSubscriber) && !hasClass)),
        };
        await application.StartAsync();
        await PublishAsync(0);
        await application.UntilFilesAsync(queued: 0);
        hasClass = false;
        await application.Cluster.RestartNodeAsync(0);

        await PublishAsync(1);
        await application.Log.UntilAsync(line => line.Contains($"{Root}/subscribers/implicitsubscriber/"));

        if (classReturns)
        {
            hasClass = true;
            await application.Cluster.AddRoutingSiloAsync();
            await application.Inbox.ExpectAsync("key", 0, 1);
        }
        else
        {
            var failure = await application.UntilFailureAsync();
            Assert.Equal(("Absent", "implicitsubscriber"), (failure.Cause, failure.Subscriber));
        }

        Task PublishAsync(int number) =>
            application.StreamOf("key", Implicit, application.Cluster.Node(0).Services).OnNextAsync(new(number));
    }

    [Fact]
    public async Task Silos_LackTheProvider_HoldNoQueue()
    {
        var silos = 0;
        await using var application = new StreamApplication
        {
            AddToSilo = silo => _ = Interlocked.Increment(ref silos) == 1
                ? silo.AddDoozerStreams(Provider)
                : silo.AddMemoryStreams("other"),
        };
        await application.StartAsync();
        await application.Cluster.AddRoutingSiloAsync();
        await application.Cluster.AddRoutingSiloAsync();
        var services = application.Cluster.Node(0).Services;
        var survey = services.GetRequiredKeyedService<SiloSurvey>(Provider);
        var provider = (PersistentStreamProvider)services.GetRequiredKeyedService<IStreamProvider>(Provider);

        await Wait.UntilAsync(() => survey.GetRoles().IsComplete, "the silos have answered");

        await Wait.UntilAsync(
            async () => await provider.ExecuteCommand((int)PersistentStreamProviderCommand.GetNumberRunningAgents, null) is 8,
            "one silo reads all queues");
    }

    [Theory]
    [InlineData("Reader Reader", "ring forbids cleans")]
    [InlineData("Reader EncryptingReader None", "cleans")]
    [InlineData("Reader Unknown", "ring")]
    public void Roles_OfTheActiveSilos_DecideAssignmentEncryptionAndCleanup(string names, string expected)
    {
        var silos = names.Split(' ').Index().ToDictionary(
            each => SiloAddress.New(IPAddress.Loopback, 1, each.Index + 1), each => Enum.Parse<ProviderRole>(each.Item));

        var roles = new ProviderRoles(silos);

        (string Name, bool Holds)[] facts =
            [("ring", roles.UsesRing), ("forbids", roles.ForbidEncryption), ("cleans", silos.Keys.Count(roles.IsCleaner) == 1)];
        Assert.Equal(expected, string.Join(' ', facts.Where(fact => fact.Holds).Select(fact => fact.Name)));
        Assert.All(Enumerable.Range(0, 8), queue => Assert.NotEqual(ProviderRole.None, silos[roles.OwnerOf((uint)queue)!]));
    }

    [Fact]
    public async Task Client_LacksTheKeyOfAnEncryptingProvider_CannotPublish()
    {
        await using var application = Encrypting(clientKeys: EncryptionKeys.Parse(EncryptionKeys.Generate()));
        await application.StartAsync();

        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => application.PublishAsync(["key"], [0]));

        Assert.Contains("key", error.Message);
        await application.UntilFilesAsync(queued: 0);
    }

    [Fact]
    public async Task Client_HasAFirstKeyThatTheSilosLack_EncryptsWithTheirs()
    {
        var shared = EncryptionKeys.Generate();
        await using var application = Encrypting(
            clientKeys: EncryptionKeys.Parse($"{EncryptionKeys.Generate()},{shared}"), EncryptionKeys.Parse(shared));
        await application.StartAsync();

        await application.PublishAsync(["key"], [0]);

        await application.UntilFilesAsync(queued: 0);
        await application.Inbox.ExpectAsync("key", 0);
    }

    [Fact]
    public async Task Silo_ItsStorageHasKeysButDoesNotEncrypt_ReadsEncryptedEvents()
    {
        await using var application = Encrypting(Batches.Keys, isOn: false);
        await application.StartAsync();
        var batch = BatchFile.Write(StreamId.Create(Implicit, "key"), [new Numbered(0)], null, Batches.Serializer);

        await application.Store.Transaction().Append($"{Root}/0", ValueCodec.Create(Batches.Keys).Encrypt("", batch))
            .CommitAsync();

        await application.UntilFilesAsync(queued: 0);
        await application.Inbox.ExpectAsync("key", 0);
    }

    [Fact]
    public async Task SubscriberRecords_TheirKeyIsLost_AreRewrittenOrHoldOnlyTheirNamespace()
    {
        await using var application = new StreamApplication
        {
            AttemptTime = TimeSpan.FromMilliseconds(100),
            Configure = options => options.OnDisk = true,
        };
        await application.StartAsync();
        await PublishAsync(Implicit, 0);
        var pattern = $"namespace:{Implicit}";
        var running = Batches.Files.SubscriberOf(GrainType.Create("implicitsubscriber"), pattern);
        var absent = Batches.Files.SubscriberOf(GrainType.Create("absent"), $"namespace:{Explicit}");
        Assert.Equal(pattern, (await application.Store.GetAsync(running))?.Text);
        await application.Grain("key").SubscribeAsync();
        foreach (var path in (string[])[running, absent])
        {
            await application.Store.SetAsync(path, ValueCodec.Create(Batches.Keys).Encrypt(path, new byte[1]), Revision.Clobber);
        }

        await application.Cluster.RestartNodeAsync(0);
        await PublishAsync(Implicit, 1);
        await application.Inbox.ExpectAsync("key", 0, 1);
        await PublishAsync(Explicit, 2);

        await application.Inbox.ExpectAsync("key", 0, 1, 2);
        var failure = await application.UntilFailureAsync();
        Assert.Equal(("Absent", "absent"), (failure.Cause, failure.Subscriber));
        Assert.Equal(pattern, (await application.Store.GetAsync(running))?.Text);

        Task PublishAsync(string space, int number) =>
            application.StreamOf("key", space, application.Cluster.Node(0).Services).OnNextAsync(new(number));
    }

    [Fact]
    public async Task Provider_KeyIsRotatedAndEncryptionThenEnds_DeliversItsBacklogAndClientsFollow()
    {
        var (old, next) = (EncryptionKeys.Generate(), EncryptionKeys.Generate());
        var keys = EncryptionKeys.Parse(old);
        var both = EncryptionKeys.Parse($"{next}\n{old}");
        var encrypts = true;
        await using var application = new StreamApplication
        {
            Configure = options => options.OnDisk = true,
            AddToSilo = silo => silo.AddDoozerStreams(
                Provider, streams => (streams.Encrypt, streams.EncryptionKeys) = (encrypts, keys)),
            AddToClient = client => client.AddDoozerStreams(Provider, streams => streams.EncryptionKeys = both),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, _) => throw new InvalidOperationException("not yet");
        await application.StreamOf("key", Implicit, application.Cluster.Node(0).Services).OnNextAsync(new(0));

        // This is what 'doozer encrypt' does.
        foreach (var file in await application.Store.WalkAsync($"{Root}/**").ToListAsync())
        {
            await application.Store.SetAsync(file.Path, ValueCodec.Create(both).Encrypt(file.Path, file.Value), file.Revision);
        }

        await application.PublishAsync(["key"], [1]);
        keys = EncryptionKeys.Parse(next);
        encrypts = false;
        await application.Cluster.RestartNodeAsync(0);
        await Wait.UntilAsync(
            async () => !(await application.Store.StatAsync($"{Root}/encrypted")).Exists, "encryption has ended");
        await application.PublishAsync(["key"], [2]);

        var queued = await application.Store.WalkAsync($"{Root}/*/*").ToListAsync();
        Assert.Equal([false, false, true], queued.Select(file => Encoding.ASCII.GetString(file.Value.Span[..5]) == "batch"));
        application.Inbox.Work = (_, _) => Task.CompletedTask;
        await application.Inbox.ExpectAsync("key", 0, 1, 2);
    }

    [Theory]
    [InlineData(null, null, null, false, true)]
    [InlineData(null, false, null, false, true)]
    [InlineData(null, false, false, false, false)]
    [InlineData(false, null, null, false, false)]
    [InlineData(null, null, null, true, false)]
    public async Task Encryption_NoSiloRequestsIt_EndsOnlyIfItIsTurnedOffOrUndone(
        bool? provider, bool? storage, bool? otherStorage, bool isUndone, bool stays)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.Encrypt = provider).Services
                .Configure<DoozerGrainStorageOptions>("Default", options => options.Encrypt = storage)
                .Configure<DoozerGrainStorageOptions>("PubSubStore", options => options.Encrypt = otherStorage),
        };
        await application.StartAsync();
        var silo = application.Cluster.Node(0).Services;
        var marker = Batches.Files.EncryptionMarker;
        var value = ValueCodec.Create(Batches.Keys).Encode(marker, new byte[1], compress: false, encrypt: !isUndone);
        await application.Store.CreateAsync(marker, value);

        await silo.GetRequiredKeyedService<StreamEncryption>(Provider)
            .UpdateMarkerAsync(silo.GetRequiredKeyedService<SiloSurvey>(Provider).GetRoles(), default);

        Assert.Equal(stays, (await application.Store.StatAsync(marker)).Exists);
    }

    private static StreamApplication Encrypting(EncryptionKeys clientKeys, EncryptionKeys? keys = null, bool isOn = true) => new()
    {
        AttemptTime = TimeSpan.FromMilliseconds(100),
        AddToClient = client => client.AddDoozerStreams(Provider, streams => streams.EncryptionKeys = clientKeys),
        AddToSilo = silo => silo.AddDoozerStreams(Provider).Services.ConfigureAll<DoozerGrainStorageOptions>(storage =>
        {
            storage.Encrypt = isOn;
            storage.EncryptionKeys = keys ?? Batches.Keys;
        }),
    };
}
