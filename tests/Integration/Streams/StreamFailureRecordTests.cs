using System.Runtime.Serialization;
using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Configuration;
using Orleans.Doozer.Integration.Tests;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>What the silos store for operators about a batch that fails or blocks its stream.</summary>
public sealed class StreamFailureRecordTests
{
    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(Implicit)]
    [InlineData(Explicit)]
    public async Task Subscriber_RejectsAnEvent_FailsItAfterOneCallAndContinues(string space)
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        var calls = 0;
        application.Inbox.Work = (_, number) => number == 0 ? Reject() : Task.CompletedTask;
        if (space == Explicit)
        {
            await application.StreamOf("key", Explicit).SubscribeAsync(application.Inbox.ObserverOf("key"));
        }

        await application.PublishAsync(["key"], [0, 1], space);

        await application.Inbox.ExpectAsync("key", 1);
        var (cause, _, reason) = await application.UntilFailureAsync();
        Assert.Equal(("Rejected", "no tax rate", 1), (cause, reason, calls));
        var record = Assert.Single(await application.ReadReasonsAsync());
        Assert.Contains("the cause", record.GetProperty("failures")[0].GetProperty("stackTrace").GetString());
        Assert.Equal(0, record.GetProperty("events")[0].GetProperty("value").GetProperty("Number").GetInt32());

        Task Reject()
        {
            calls++;
            throw new EventRejectedException("no tax rate", new FormatException("the cause"));
        }
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Batch_BlocksItsStreamAndIsDiscarded_HasARecordUntilThenAndTheNextDiscardedOneIsNotDelivered(bool isEncrypted)
    {
        await using var application = new StreamApplication
        {
            AddToSilo = silo => silo.AddDoozerStreams(Provider, Configure),
            AddToClient = client => client.AddDoozerStreams(Provider, Configure),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, number) => number == 0 ? throw new InvalidOperationException("a bug") : Task.CompletedTask;
        await application.PublishAsync(["key"], [0, 1, 2]);
        var queued = await application.Store.WalkAsync($"{Root}/?/*").ToListAsync();
        await Wait.UntilAsync(async () => await FindRecordAsync() is not null, "the batch has a record");
        var file = (await FindRecordAsync())!;

        await application.Store.Transaction().Delete(queued[0].Path).Delete(queued[1].Path).CommitAsync();

        await application.Inbox.ExpectAsync("key", 2);
        await Wait.UntilAsync(async () => await FindRecordAsync() is null, "the record is deleted");
        await application.UntilFilesAsync(queued: 0);
        Assert.Equal(Batches.Files.BlockagesOf(queued[0].Path), DoozerPath.Parent(file.Path));
        Assert.Equal(isEncrypted, ValueCodec.IsEncrypted(file.Value.Span));
        var record = JsonSerializer.Deserialize(
            ValueCodec.Create(Batches.Keys).Decode(file.Path, file.Value).Span, FailureJson.Default.FailureRecord)!;
        Assert.Equal("System.InvalidOperationException: a bug", Assert.Single(record.Failures).Reason);
        Assert.Equal(typeof(Numbered).FullName, Assert.Single(record.Events!).Type);

        ValueTask<DoozerEntry?> FindRecordAsync() => application.Store.WalkAsync($"{Root}/blocked/**").SingleOrDefaultAsync();

        void Configure(DoozerStreamOptions streams)
        {
            streams.Encrypt = isEncrypted;
            streams.EncryptionKeys = Batches.Keys;
        }
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Subscriber_Hangs_HasAShortReasonThatNamesItsSilo()
    {
        await using var application = new StreamApplication
        {
            AttemptTime = TimeSpan.FromMilliseconds(100),
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.MaxAttempts = 1).Services
                .PostConfigure<SiloMessagingOptions>(messages => messages.ResponseTimeout = TimeSpan.FromSeconds(5)),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, _) => application.Inbox.Gate.Task;

        await application.PublishAsync(["key"], [0]);

        var (cause, _, reason) = await application.UntilFailureAsync();
        var silo = application.Cluster.Node(0).Services.GetRequiredService<ILocalSiloDetails>().SiloAddress.Endpoint;
        var node = application.Cluster.Node(0).Id;
        Assert.Equal("TimedOut", cause);
        Assert.Contains("handler hangs", reason, StringComparison.Ordinal);
        Assert.EndsWith($"{node} at {silo}", reason, StringComparison.Ordinal);
        Assert.DoesNotContain("stackTrace", Assert.Single(await application.ReadReasonsAsync()).GetRawText());
    }

    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("the database is slow")]
    [InlineData("Response did not arrive on time in '00:00:30' for message: 'Request [S127.0.0.1:1:2 a/1]->[S127.0.0.1:1:2 b/1] I")]
    public async Task Subscriber_ThrowsATimeoutOfItsOwn_IsNotReportedAsHanging(string message)
    {
        await using var application = new StreamApplication
        {
            AttemptTime = TimeSpan.FromMilliseconds(100),
            AddToSilo = silo => silo.AddDoozerStreams(Provider, streams => streams.MaxAttempts = 1),
        };
        await application.StartAsync();
        application.Inbox.Work = (_, _) => throw new TimeoutException(message);

        await application.PublishAsync(["key"], [0]);

        var (cause, _, reason) = await application.UntilFailureAsync();
        Assert.Equal(("Error", $"System.TimeoutException: {message}"), (cause, reason));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Cleanup_AReaderHasLeftRecords_DeletesOnlyThoseWithoutABatch()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        string[] kept = [$"{Root}/0/1", $"{Root}/blocked/0/1/5"];
        foreach (var path in kept.Append($"{Root}/blocked/0/2/6"))
        {
            await cluster.Client.CreateAsync(path, "");
        }

        await new RecordCleanup(cluster.Client, Batches.Files).RunAsync(default);

        Assert.Equal(kept, await cluster.Client.WalkAsync($"{Root}/**").Select(file => file.Path).ToArrayAsync());
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Move_KeyOfAnUnreadableFileHasArrived_StoresNoPlaintextEvent()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 1);
        var codec = ValueCodec.Create(Batches.Keys);
        var plain = BatchFile.Write(Batches.Stream(0), ["card-4111"], null, Batches.Serializer);
        var queued = $"{Batches.Queue}/1";
        await cluster.Client.CreateAsync(queued, codec.Encrypt(queued, plain));

        await new FailedFiles(cluster.Client, Batches.Files, new(Encrypts: true, codec), Batches.Decoder)
            .MoveAsync(new(queued, Batch: null, [new(FailureCause.Unreadable, "no key")]), default);

        var record = await cluster.Client.WalkAsync($"{Batches.Files.Reasons}/**").SingleAsync();
        Assert.DoesNotContain("card-4111", record.Text);
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Subscriber_Hangs_ItsRecordNamesItsSilo()
    {
        await using var application = new StreamApplication();
        await application.StartAsync();
        application.Inbox.Work = (_, _) => application.Inbox.Gate.Task;

        await application.PublishAsync(["key"], [0]);

        var records = application.Store.WalkAsync($"{Root}/blocked/**");
        await Wait.UntilAsync(async () => await records.AnyAsync(), "the batch has a record");
        Assert.Contains($"its silo is {application.Cluster.Node(0).Id} at ", (await records.FirstAsync()).Text);
    }

    [Fact]
    public void Events_HaveAJsonForm_AreDescribedWithTheirTypes()
    {
        var events = Describe(new Numbered(7), (DayOfWeek.Monday, double.NaN), null!);

        Assert.Equal(
            ["""{"Number":7,"Body":""}""", """{"Item1":"Monday","Item2":"NaN"}""", "null"],
            events!.Select(each => each.Value.GetRawText()));
        Assert.Null(events![2].Type);
    }

    [Fact]
    public void Events_AreTooLargeOrUndecodableOrCyclic_AreLeftToTheTools()
    {
        List<object> cycle = [];
        cycle.Add(cycle);

        Assert.Null(Describe(new string('x', EventTexts.MaxBytes)));
        Assert.Null(Describe(new Undecodable()));
        Assert.Null(Describe([cycle]));
    }

    [Fact]
    public void Events_CannotBeDeserialized_FailWithTheLikelyCause()
    {
        var file = Batches.File(1, BatchFile.Write(Batches.Stream(0), [new Undecodable()], null, Batches.Serializer));

        var error = Assert.Throws<SerializationException>(
            () => DoozerStreamBatch.Parse(file, Batches.Serializer).GetEvents<object>().ToList());

        var reason = Answer.Of(error).Reason;
        Assert.Contains("renamed", reason[..50]);
        Assert.DoesNotContain("doozer", reason);
        Assert.IsType<FormatException>(error.InnerException);
    }

    private static List<EventText>? Describe(params List<object> events)
    {
        var file = Batches.File(1, BatchFile.Write(Batches.Stream(0), events, null, Batches.Serializer));
        return EventTexts.TryDescribe(DoozerStreamBatch.Parse(file, Batches.Serializer));
    }
}
