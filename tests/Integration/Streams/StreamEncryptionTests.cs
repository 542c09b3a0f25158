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
        await Wait.UntilAsync(async () => await application.Store.WalkAsync($"{Root}/blocked/**").AnyAsync(), "a batch has a record");
        await streams.UntilFilesAsync(queued: 1, failed: 1);
        isBroken = false;
        var failed = StreamSelector.All.FindToRetry(await streams.SurveyAsync());
        await Batches.CreateRepair(application.Store).RetryAsync(failed, default);
        await streams.Inbox.ExpectAsync(Key, 2);
        await streams.Inbox.ExpectAsync($"{Key}-later", 1);

        var end = await application.Store.SetAsync("/end", "", Revision.Clobber);
        var written = await application.Store.WatchAsync("/**", start.Next).TakeWhile(change => change.Revision < end)
            .Where(change => change.Kind == DoozerEventKind.Set).ToListAsync();
        Assert.DoesNotContain(written, file => Encoding.Latin1.GetString(file.Value.Span).Contains(Key, StringComparison.Ordinal));
        string[] kinds =
            [@"events/\d/", "events/delayed/", @"events/failed/\d/", "/reasons/", "/blocked/", "/handled$", $"/grain/.*{Key}/state"];
        Assert.All(kinds, kind =>
        {
            var files = written.FindAll(file => Regex.IsMatch(file.Path, kind));
            Assert.NotEmpty(files);
            Assert.All(files, file => Assert.True(ValueCodec.IsEncrypted(file.Value.Span), file.Path));
        });
    }
}
