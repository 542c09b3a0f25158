using System.Text.Json;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Migration.Tests;

[Collection(nameof(RedisFixture))]
[Trait(Tier.Name, Tier.Ci)]
public sealed class RedisMoveTests(RedisFixture servers) : RedisTest(servers)
{
    [Fact]
    public Task Application_MovedToDoozerAndBack_KeepsEveryStateReminderAndSubscription() =>
        RoundTrip.RunAsync(Redis, Servers.Doozer);

    [Fact]
    public async Task Passes_Both_ChangeNeitherTheSourceNorAMembershipTable()
    {
        await Redis.RunAsync(async shop =>
        {
            await shop.AdvanceAsync(1);
            await shop.Listener("first").StartAsync();
        });
        var before = await Servers.DumpAsync(ServiceId);

        var rehearsal = await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        var last = await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();

        Assert.Equal(before, await Servers.DumpAsync(ServiceId));
        Assert.Empty(await Servers.Doozer.Client.WalkAsync($"/orleans/{Doozer.ClusterId}/**").ToListAsync());
        Assert.Contains("No silo runs on the source", Assert.Single(rehearsal.Warnings), StringComparison.Ordinal);
        Assert.Equal(new CopyCounts(Written: 0, Unchanged: 9, Removed: 0), last.States["Default"]);
        Assert.Matches(@"Store 'default': size [\d.]+ of [\d.]+ MiB \(\d+%\)", last.ToString());
        Assert.True(last.Elapsed > TimeSpan.Zero);
    }

    [Fact]
    public async Task Pass_EncryptionTurnedOnAfterTheRehearsal_EncryptsUnchangedStates()
    {
        await FillRedisAsync("ann");
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        Assert.Contains("\"ann\"", await ReadDoozerAsync("ann"), StringComparison.Ordinal);
        var keys = EncryptionKeys.Parse(EncryptionKeys.Generate());
        var encrypting = Deployment.InDoozer(
            Servers.Doozer, ServiceId, storage => (storage.Encrypt, storage.EncryptionKeys) = (true, keys));

        await Redis.CopyTo(encrypting).FinishAsync().SucceedsAsync();

        Assert.DoesNotContain("\"ann\"", await ReadDoozerAsync("ann"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(20, 30)]
    [InlineData(0, 7)]
    public async Task Reminder_RescheduledAfterTheRehearsal_GetsItsNewStartAndPeriod(int delayDays, int periodDays)
    {
        var start = DateTime.UtcNow.Date.AddDays(2);
        var first = (start, TimeSpan.FromDays(30));
        var second = (start.AddDays(delayDays), TimeSpan.FromDays(periodDays));
        await FillRedisAsync("ann");
        using var source = Shop.CreateBuilder(ServiceId, Redis.ClusterId, Redis.AddProviders).Build();
        using var target = Shop.CreateBuilder(ServiceId, Doozer.ClusterId, Doozer.AddProviders).Build();
        var table = source.Services.GetRequiredService<IReminderTable>();
        await table.StartAsync();
        await ScheduleAsync("changed", first);
        await ScheduleAsync("unchanged", first);
        await Redis.CopyTo(Doozer).RehearseAsync().SucceedsAsync();
        await ScheduleAsync("changed", second);

        var last = await Redis.CopyTo(Doozer).FinishAsync().SucceedsAsync();

        var copied = await target.Services.GetRequiredService<IReminderTable>().ReadRows(0, 0).WaitAsync(TestTimes.Hang);
        Assert.Equal(
            [second, first],
            copied.Reminders.OrderBy(each => each.ReminderName).Select(each => (each.StartAt.ToUniversalTime(), each.Period)));
        Assert.Equal(new CopyCounts(Written: 1, Unchanged: 1, Removed: 0), last.Reminders);

        Task ScheduleAsync(string name, (DateTime Start, TimeSpan Period) schedule) => table.UpsertRow(new()
        {
            GrainId = GrainId.Parse("listener/1"),
            ReminderName = name,
            StartAt = schedule.Start,
            Period = schedule.Period,
        });
    }

    [Fact]
    public async Task Pass_SkippedStorage_LeavesItsStatesOut()
    {
        await Redis.RunAsync(shop => shop.AdvanceAsync(1));
        var copy = Redis.CopyTo(Doozer);
        copy.SkippedStorages.Add("named");

        var report = await copy.FinishAsync().SucceedsAsync();

        Assert.Equal(["Default", "PubSubStore"], report.States.Keys);
        Assert.Empty(await Servers.Doozer.Client.WalkAsync($"/grain/{ServiceId}/named/*/*").ToListAsync());
    }

    [Fact]
    public async Task Pass_AllStoragesSkipped_CopiesOnlyReminders()
    {
        await Redis.RunAsync(shop => shop.Listener("first").StartAsync());
        var copy = Redis.CopyTo(Doozer);
        copy.SkippedStorages.UnionWith(Shop.Storages);

        var report = await copy.FinishAsync().SucceedsAsync();

        Assert.Equal(1, report.Reminders.Written);
        Assert.Empty(report.States);
    }

    [Fact]
    public async Task Pass_OtherSerializerDatabaseAndExpiry_ReportsEach()
    {
        var old = WithOptions("named", redis =>
        {
            UseSecondDatabase(redis);
            redis.GrainStorageSerializer = new NamingSerializer(JsonNamingPolicy.SnakeCaseLower);
            redis.EntryExpiry = TimeSpan.FromDays(1);
        });
        var target = Doozer.With(silo => silo.AddDoozerGrainStorage(
            "named", Servers.Doozer.ConnectionString, storage => storage.GrainStorageSerializer = new NamingSerializer(null)));
        await FillRedisAsync("ann");

        var report = await old.CopyTo(target).FinishAsync().FailsAsync(CopyProblemKind.Configuration);

        string[] topics = ["not a database", "expire", "serializer"];
        Assert.All(topics, topic => Assert.Contains(
            "'named'",
            Assert.Single(report.Problems, problem => problem.Message.Contains(topic, StringComparison.Ordinal)).Message,
            StringComparison.Ordinal));
    }
}
