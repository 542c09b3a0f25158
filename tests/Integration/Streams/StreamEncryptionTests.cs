using System.Text;
using System.Text.RegularExpressions;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer.Operations.Streams;
using static Orleans.Doozer.Streaming.Tests.StreamApplication;

namespace Orleans.Doozer.Streaming.Tests;

/// <summary>Checks everything that an encrypting provider writes, also on a silo whose settings do not ask for that.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class StreamEncryptionTests
{
    private const string Key = "secret";
    private const string State = $"^/grain/.*{Key}/state$";

    private static readonly string[] Kinds =
        [@"events/\d/", "events/delayed/", @"events/failed/\d/", "/reasons/", "/blocked/", "/handled$", State];

    [Theory]
    [InlineData(true)]
    [InlineData(null)]
    public async Task Files_OfEveryPathOfAnEvent_AreEncrypted(bool? laterSetting)
    {
        bool? encrypts = true;
        await using var application = await CommitApplication.StartAsync(
            silo => silo.Services.ConfigureAll<DoozerGrainStorageOptions>(storage => storage.Encrypt = encrypts)
                .ConfigureAll<DoozerGrainStorageOptions>(storage => storage.EncryptionKeys = Batches.Keys),
            streams => streams.EncryptionKeys = Batches.Keys,
            options => options.OnDisk = true);
        var streams = application.Streams;
        await application.RunAsync<OnceGrain>(Key, grain => grain.WriteAsync());
        encrypts = laterSetting;
        await streams.Cluster.RestartNodeAsync(0);
        var start = await application.Store.RevisionAsync();
        var isBroken = true;
        streams.Inbox.Work = (_, number) => (number, isBroken) switch
        {
            (2, true) => throw new EventRejectedException(Key),
            (3, true) => throw new InvalidOperationException(Key),
            _ => Task.CompletedTask,
        };
        application.Scripts.Handler = (grain, number, token) => grain.CommitOnceAsync(token, commit =>
        {
            commit.Publish(grain.Stream(), new Numbered(number + 1));
            commit.Publish(grain.Stream(suffix: "-later"), new Numbered(number), TimeSpan.FromSeconds(1));
        });

        await streams.StreamOf(Key, OnceGrain.First).OnNextAsync(new(1));
        await streams.StreamOf($"{Key}-blocked", Implicit, application.Silo).OnNextAsync(new(3));
        await Wait.UntilAsync(
            async () => await application.Store.WalkAsync($"{Root}/blocked/**").AnyAsync(), "the blocking batch has a record");
        await streams.UntilFilesAsync(queued: 1, failed: 1);
        var file = await application.Store.WalkAsync($"{Root}/failed/*/*").SingleAsync();
        Assert.Equal(Key, DoozerStreamBatch.Parse(file, Batches.Serializer, Batches.Keys).StreamId.GetKeyAsString());
        isBroken = false;
        var failed = StreamSelector.All.FindToRetry(await streams.SurveyAsync());
        await Batches.CreateRepair(application.Store).RetryAsync(failed, default);
        await streams.Inbox.ExpectAsync(Key, 2);
        await streams.Inbox.ExpectAsync($"{Key}-later", 1);

        var end = await application.Store.SetAsync("/end", "", Revision.Clobber);
        var written = await application.Store.WatchAsync("/**", start.Next).TakeWhile(change => change.Revision < end)
            .Where(change => change.Kind == DoozerEventKind.Set).ToListAsync();
        Assert.DoesNotContain(written, each => Encoding.Latin1.GetString(each.Value.Span).Contains(Key));
        Assert.All(Kinds, kind => Assert.Contains(written, each => Regex.IsMatch(each.Path, kind)));

        // Marks have only bits, and the records of subscribers only a class and its namespace.
        var secrets = written.Where(each => Regex.IsMatch(each.Path, $"^{Root}/|{State}"))
            .Where(each => !Regex.IsMatch(each.Path, "/applied/.*/[0-9a-f]{32}$|/subscribers/"));
        Assert.All(secrets, each => Assert.True(ValueCodec.IsEncrypted(each.Value.Span), each.Path));
    }
}
