using Microsoft.Extensions.Logging;
using Orleans.Doozer.Grains;
using Orleans.Doozer.Integration.Tests;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests the Orleans reminder table contract.</summary>
[Trait(Tier.Name, Tier.Ci)]
public sealed class ReminderTableTests(SingleNode shared) : IClassFixture<SingleNode>
{
    private readonly string _service = shared.NewName();

    [Fact]
    public async Task Remove_WithAnOldEtag_KeepsTheReminder()
    {
        await using var table = shared.Reminders(_service);
        var reminder = Reminder("cart/1", "tick");
        var first = await table.UpsertRow(reminder);
        reminder.Period = TimeSpan.FromHours(3);
        var second = await table.UpsertRow(reminder);

        Assert.False(await table.RemoveRow(reminder.GrainId, "tick", first!));
        Assert.False(await table.RemoveRow(reminder.GrainId, "tock", second!));
        AssertSame(reminder, second, await table.ReadRow(reminder.GrainId, "tick"));

        // Two silos remove it at once.
        var removed = await Task.WhenAll(
            table.RemoveRow(reminder.GrainId, "tick", second!), table.RemoveRow(reminder.GrainId, "tick", second!));
        Assert.Single(removed, success => success);
        Assert.Null(await table.ReadRow(reminder.GrainId, "tick"));
    }

    [Theory]
    [InlineData("0x8DD21F5B0C2A1E0")]
    [InlineData("")]
    [InlineData("-1")]
    [InlineData("1")]
    public async Task Remove_WithTheEtagOfAnotherStore_KeepsTheReminder(string etag)
    {
        await using var table = shared.Reminders(_service);
        var reminder = Reminder("cart/1", "tick");
        await table.UpsertRow(reminder);

        Assert.False(await table.RemoveRow(reminder.GrainId, "tick", etag));
        Assert.NotNull(await table.ReadRow(reminder.GrainId, "tick"));
    }

    [Theory]
    [InlineData(-1)]
    [InlineData(0)]
    [InlineData(1)]
    public async Task Remove_WithANearbyRevision_RequiresTheExactEtag(int offset)
    {
        await using var table = shared.Reminders(_service);
        var reminder = Reminder("cart/1", "tick");
        var etag = long.Parse((await table.UpsertRow(reminder))!, System.Globalization.CultureInfo.InvariantCulture);

        Assert.Equal(offset == 0, await table.RemoveRow(reminder.GrainId, "tick", $"{etag + offset}"));
        Assert.Equal(offset == 0, await table.ReadRow(reminder.GrainId, "tick") is null);
    }

    [Fact]
    public async Task Upserts_OfOneReminderAtOnce_HaveAnEtagEach()
    {
        await using var table = shared.Reminders(_service);

        var etags = await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => table.UpsertRow(Reminder("cart/1", "tick"))));

        Assert.Equal(20, etags.Distinct().Count());
        Assert.Contains((await table.ReadRow(GrainId.Parse("cart/1"), "tick"))!.ETag, etags);
    }

    [Fact]
    public async Task Names_OfAnyCharactersAndLength_ComeBackAsTheyWere()
    {
        await using var table = shared.Reminders(_service + "/foo Мир");
        var length = new string('n', 2_000);
        ReminderEntry[] reminders =
        [
            .. from grain in new[] { "cart/foo/bar\\#baz?", "cart/", "cart/Мир %~*", $"cart/{length}1",
                $"cart/{length}2", $"cart/{new string('界', 30)}" }
               from name in new[] { "foo/bar\\#b_a_z?", "Привет, мир", "..", $"{length}1", $"{length}2", " " }
               select Reminder(grain, name),
        ];

        var etags = await Task.WhenAll(reminders.Select(table.UpsertRow));

        for (var i = 0; i < reminders.Length; i++)
        {
            AssertSame(reminders[i], etags[i], await table.ReadRow(reminders[i].GrainId, reminders[i].ReminderName));
        }

        Assert.Equal(Keys(reminders), Keys((await table.ReadRows(0, 0)).Reminders));
        Assert.Equal(Keys(reminders[..6]), Keys((await table.ReadRows(reminders[0].GrainId)).Reminders));
    }

    [Fact]
    public async Task Refresh_AfterAnotherSiloHasWritten_SeesIt()
    {
        await using var table = shared.Reminders(_service);
        await using var other = shared.Reminders(_service);
        await table.StartAsync(default);
        Assert.Empty((await table.ReadRows(0, 0)).Reminders);
        for (var i = 0; i < 50; i++)
        {
            var reminder = Reminder($"cart/{i}", "tick");
            var etag = await other.UpsertRow(reminder);
            AssertSame(reminder, etag, Assert.Single((await table.ReadRows(0, 0)).Reminders));

            await other.RemoveRow(reminder.GrainId, "tick", etag!);
            Assert.Empty((await table.ReadRows(0, 0)).Reminders);
        }
    }

    [Fact]
    public async Task Ranges_ThatDivideTheRing_ReturnEachReminderOnce()
    {
        await using var table = shared.Reminders(_service);
        var reminders = Enumerable.Range(0, 200).Select(i => Reminder($"cart/{i}", "tick"))
            .OrderBy(reminder => reminder.GrainId.GetUniformHashCode()).ToArray();
        await Task.WhenAll(reminders.Select(table.UpsertRow));

        var begin = reminders[^1].GrainId.GetUniformHashCode();
        foreach (var share in reminders.Chunk(7))
        {
            var end = share[^1].GrainId.GetUniformHashCode();
            Assert.Equal(Keys(share), Keys((await table.ReadRows(begin, end)).Reminders));
            begin = end;
        }
    }

    [Fact]
    public async Task Range_RevisionLeavesTheHistoryBetweenPages_IsReadWhole()
    {
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureSilo = silo => silo.AddIncomingGrainCallFilter(async call =>
            {
                await call.Invoke();
                if (call.Result is WalkReply && call.Request.GetArgument(0) is WalkRequest { After: not null })
                {
                    call.Result = new WalkReply(new(DoozerErrorCode.TooLate, null, default, 0), [], false);
                }
            }));
        await using var client = new DoozerClient(
            cluster.GetService<IGrainFactory>(0), new() { PageSize = 2, RequestTimeout = TestTimes.Hang });
        await using var table = SingleNode.Reminders(client, _service);
        var reminders = Enumerable.Range(0, 50).Select(i => Reminder($"cart/{i}", "tick")).ToArray();
        await Task.WhenAll(reminders.Select(table.UpsertRow));

        Assert.Equal(Keys(reminders), Keys((await table.ReadRows(0, 0)).Reminders));
    }

    [Fact]
    public async Task FirstRead_StoreFailsAfterItsFirstAnswer_WaitsUntilItSucceedsOrIsCanceled()
    {
        var recovered = new TaskCompletionSource();
        await using var cluster = await TestCluster.StartAsync(
            nodes: 1, options => options.ConfigureSilo = silo => silo.AddIncomingGrainCallFilter(async call =>
            {
                await call.Invoke();
                if (call.Result is WalkReply { Entries: [_, ..] } && !recovered.Task.IsCompleted)
                {
                    call.Result = new WalkReply(new(DoozerErrorCode.Unavailable, null, default, 0), [], false);
                }
            }));
        await using var writer = SingleNode.Reminders(cluster.Client, _service);
        await writer.UpsertRow(Reminder("cart/1", "tick"));
        using var log = new LogLines();
        using var stop = new CancellationTokenSource();
        await using var client = new DoozerClient(
            cluster.GetService<IGrainFactory>(0), new() { RequestTimeout = TimeSpan.FromMilliseconds(300) });
        await using var table = SingleNode.Reminders(client, _service, log.CreateLogger<DoozerReminderTable>());

        var read = table.ReadRows(0, 0);
        var canceled = table.ReadRows(0, 0, stop.Token);
        await log.UntilAsync(line => line.StartsWith("The reminders are waiting", StringComparison.Ordinal));
        await stop.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled.WaitAsync(TestTimes.Hang));
        recovered.SetResult();

        Assert.Single((await read.WaitAsync(TestTimes.Hang)).Reminders);
    }

    [Fact]
    public async Task Files_ThatHoldNoReminder_AreReportedAndDoNotAffectOthers()
    {
        using var log = new LogLines();
        var files = new ReminderFiles(_service);
        await using var table = SingleNode.Reminders(shared.Client, _service, log.CreateLogger<DoozerReminderTable>());
        var good = Reminder("cart/1", "good");
        await table.UpsertRow(good);
        string[] contents =
        [
            "", "null", "{}", """{"grain":"cart","name":"a","start":"2026-01-01T00:00:00Z","period":"00:01:00"}""", "\u0001",
            """{"grain":"cart/1","name":"a","start":"2026-01-01T00:00:00Z","period":"00:00:00"}""",
            """{"grain":"cart/1","name":"a","start":"2026-01-01T00:00:00Z","period":"-00:01:00"}""",
            """{"grain":"cart/1","name":"","start":"2026-01-01T00:00:00Z","period":"00:01:00"}""",
        ];
        foreach (var (i, content) in contents.Index())
        {
            await shared.Client.SetAsync(files.Of(good.GrainId, $"bad-{i}"), content, Revision.Clobber);
        }

        await shared.Client.SetAsync(files.Root + "/notes", "by hand", Revision.Clobber);
        await table.UpsertRow(good);

        Assert.Equal("good", Assert.Single((await table.ReadRows(0, 0)).Reminders).ReminderName);
        Assert.Null(await table.ReadRow(good.GrainId, "bad-1"));
        Assert.Contains(log.Of(typeof(DoozerReminderTable).FullName!),
            line => line.Contains(files.Of(good.GrainId, "bad-4"), StringComparison.Ordinal));
    }

    [Fact]
    public async Task Clear_OfManyReminders_LeavesThoseOfOtherApplications()
    {
        await using var table = shared.Reminders(_service);
        await using var other = shared.Reminders(_service + "-other");
        await other.UpsertRow(Reminder("cart/1", "tick"));
        await Task.WhenAll(Enumerable.Range(0, 300).Select(i => table.UpsertRow(Reminder($"cart/{i}", "tick"))));

        await table.TestOnlyClearTable();

        Assert.Empty((await table.ReadRows(0, 0)).Reminders);
        Assert.Single((await other.ReadRows(0, 0)).Reminders);
    }

    private static ReminderEntry Reminder(string grain, string name) => new()
    {
        GrainId = GrainId.Parse(grain),
        ReminderName = name,
        StartAt = DateTime.UtcNow,
        Period = TimeSpan.FromMinutes(1),
    };

    private static void AssertSame(ReminderEntry expected, string? etag, ReminderEntry? actual) => Assert.Equal(
        (expected.GrainId, expected.ReminderName, expected.StartAt, expected.Period, etag),
        (actual!.GrainId, actual.ReminderName, actual.StartAt, actual.Period, actual.ETag));

    private static IEnumerable<string> Keys(IEnumerable<ReminderEntry> reminders) =>
        reminders.Select(reminder => $"{reminder.GrainId} {reminder.ReminderName}").Order(StringComparer.Ordinal);
}
