using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Doozer.Cli.Tests.Support;
using Microsoft.Extensions.DependencyInjection;
using Orleans.Doozer;
using Orleans.Doozer.Operations.Streams;
using Orleans.Serialization;

namespace Doozer.Cli.Tests.Streams;

/// <summary>Tests <c>doozer streams</c> on the files that a provider would write.</summary>
public sealed class StreamsCommandTests : EncryptionTest
{
    private const string TraceId = "0af7651916cd43dd8448eb211c80319c";

    private static readonly StreamFiles Files = new("shop", "events");

    private static readonly Serializer Serializer =
        new ServiceCollection().AddSerializer().BuildServiceProvider().GetRequiredService<Serializer>();

    [Fact]
    public async Task List_HasBlockedFailedAndHealthyStreams_NamesTheCausesAndTheNextCommand()
    {
        await PublishAsync("fine");
        await FailAsync(await PublishAsync("bad"), "no tax rate");
        string blocker = await BlockAsync(await PublishAsync("stuck"), "database is down");
        await PublishAsync("stuck");

        CommandResult text = await RunAsync("streams");
        JsonNode json = await JsonAsync("streams");

        Assert.Matches(
            @"\nshop/events +orders/stuck +blocked +2 +0 +\w+ +billing +database is down"
                + @"\nshop/events +orders/bad +failed +0 +1 +- +billing +no tax rate\nshop/events +orders/fine +queued ",
            text.Output);
        Assert.EndsWith($" streams show {IdOf(blocker)}\n", text.Error, StringComparison.Ordinal);
        Assert.Equal(
            ["orders/stuck", "orders/bad", "orders/fine"], json["streams"]!.AsArray().Select(each => (string?)each!["stream"]));
        Assert.Equal(IdOf(blocker), (string?)json["streams"]![0]!["blockedBy"]);
        Assert.Single((await JsonAsync("streams", "--limit", "1"))["streams"]!.AsArray());
    }

    [Fact]
    public async Task List_HasDelayedBatches_CountsThemApartFromTheBacklog()
    {
        await DelayAsync("later", year: 2999);
        await DelayAsync("later", year: 2998);
        await DelayAsync("stuck", year: 1999);
        await PublishAsync("fine");
        await AppendAsync($"{Files.Delayed}/-foreign", [1]);

        CommandResult text = await RunAsync("streams");
        JsonNode later = await JsonAsync("streams", "show", "orders/later");

        Assert.Matches(
            @"\nshop/events +orders/stuck +overdue +0 +0 +- +1 +1999-.*\nshop/events +orders/fine +queued +1 +0 .*"
                + @"\nshop/events +orders/later +scheduled +0 +0 +- +2 +2998-.*\n$",
            text.Output);
        Assert.Contains(FailureHints.OverdueRemedy, text.Error, StringComparison.Ordinal);
        Assert.Equal((2, 0), ((int)later["stream"]!["scheduled"]!, (int)later["stream"]!["overdue"]!));
        Assert.Equal([2998, 2999], later["batches"]!.AsArray().Select(batch => ((DateTimeOffset)batch!["due"]!).Year));
    }

    [Fact]
    public async Task Discard_StreamHasDelayedBatches_TakesOnlyTheOneThatIsNamed()
    {
        string kept = await DelayAsync("a", year: 1999);
        string named = await DelayAsync("a", year: 2999);
        await PublishAsync("a");

        await RunAsync("streams", "discard", "--all", "--queued", "--force");
        Assert.Equal([kept, named], ListFiles().Select(file => file.Path));
        Assert.Contains("2999-", (await RunAsync("streams", "show", named)).Output, StringComparison.Ordinal);
        await RunAsync("streams", "discard", IdOf(named), "--force");

        Assert.Equal(kept, Assert.Single(ListFiles()).Path);
    }

    [Fact]
    public async Task Show_SomeBatchesAreNamed_PrintsEachNameAndGrainAsText()
    {
        string unnamed = await DelayAsync("a", year: 2997);
        Assert.DoesNotContain("GRAIN", (await RunAsync("streams", "show", "orders/a")).Output, StringComparison.Ordinal);
        await ScheduleAsync(new("expiry", "session/ann"), year: 2998);
        string hostile = await ScheduleAsync(new("\e[2Jrenewal", "cart/\e[2Jbob"), year: 2999);

        string list = (await RunAsync("streams", "show", "orders/a")).Output;
        string details = (await RunAsync("streams", "show", hostile)).Output;
        JsonNode batches = (await JsonAsync("streams", "show", "orders/a"))["batches"]!;

        Assert.Matches($@"\n{IdOf(unnamed)} .* - +- +-\n.* expiry +session/ann +-\n.*renewal +cart/.*bob +-\n$", list);
        Assert.Matches(@"\nName: .*renewal\nGrain: +cart/.*bob\n", details);
        Assert.DoesNotContain('\e', list + details);
        Assert.Equal([null, "expiry", "\e[2Jrenewal"], batches.AsArray().Select(batch => (string?)batch!["name"]));
        Assert.Equal("session/ann", (string?)batches[1]!["grain"]);
        Assert.Equal("cart/\e[2Jbob", (string?)(await JsonAsync("streams", "show", hostile))["grain"]);
    }

    [Fact]
    public async Task Discard_NamedBatchIsEncrypted_NeedsTheKeyOnlyForItsNameAndDeletesItsPointer()
    {
        string kept = await ScheduleAsync(new("renewal", "session/ann"), year: 2999);
        string discarded = await ScheduleAsync(new("expiry", "session/ann"), year: 2999);
        await WithKeysAsync("encrypt", $"{Files.Root}/**");

        Assert.Contains("expiry", (await WithKeysAsync("streams", "show", discarded)).Output, StringComparison.Ordinal);
        Assert.Null((await JsonAsync("streams", "show", discarded))["name"]);
        await RunAsync("streams", "discard", discarded, "--force");

        Assert.Equal([kept, kept], ListFiles().Select(file => TimeoutPointer.TryParse(file.Path)?.Batch ?? file.Path));
    }

    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task List_BacklogHasManyPages_CountsAllBatches()
    {
        DoozerWrite append = new(WriteKind.Append, Files.QueueOf(0), Batch("busy", ["x"]));
        for (int count = 0; count < 210; count++)
        {
            await CommitAsync([.. Enumerable.Repeat(append, 100)]);
        }

        Assert.Equal(21_000, (int)(await JsonAsync("streams"))["streams"]![0]!["backlog"]!);
    }

    [Fact]
    public async Task Show_BatchHasNoRecord_DecodesItsEventsAndItsTrace()
    {
        byte[] context = Serializer.SerializeToArray(
            new Dictionary<string, object> { ["user"] = 7, ["traceparent"] = $"00-{TraceId}-b7ad6b7169203331-01" });
        string path = await AppendAsync(Files.QueueOf(0), Batch("a", ["sold out", 42], context));

        string text = (await RunAsync("streams", "show", path)).Output;
        JsonNode json = await JsonAsync("streams", "show", IdOf(path));

        Assert.All([TraceId, "orders/a", "\"sold out\""], part => Assert.Contains(part, text, StringComparison.Ordinal));
        Assert.Equal((TraceId, 42), ((string?)json["traceId"], (int)json["events"]![1]!["value"]!));
    }

    [Fact]
    public async Task Show_StoredTextHasControlCharacters_PrintsNoneOfThem()
    {
        const string Hostile = "evil\u001b[2J\u202e\r\nBatch: forged";
        string path = await FailAsync(await PublishAsync(Hostile), Hostile);

        string[][] commands = [["streams"], ["streams", "show", $"orders/{Hostile}"], ["streams", "show", IdOf(path)]];
        foreach (string[] command in commands)
        {
            CommandResult result = await RunAsync(command);

            Assert.Equal(0, result.ExitCode);
            Assert.Contains("evil", result.Output, StringComparison.Ordinal);
            Assert.DoesNotMatch("[\u001b\u202e\r]|\nBatch: forged", result.Output + result.Error);
        }
    }

    [Fact]
    public async Task Retry_All_QueuesEachBatchOnceInOrderAndDeletesItsRecord()
    {
        List<byte[]> batches =
            [.. Enumerable.Range(0, 70).Select(index => Batch("a", [index, new byte[index == 40 ? 1_040_000 : 0]]))];
        foreach (byte[] batch in batches)
        {
            await FailAsync(await AppendAsync(Files.QueueOf(3), batch), "no tax rate");
        }

        CommandResult first = await RunAsync("streams", "retry", "--all");
        CommandResult second = await RunAsync("streams", "retry", "--all");

        Assert.Equal(("retried 70 batches of orders/a\n", "retried 0 batches\n"), (first.Output, second.Output));
        Assert.Equal(batches, ListFiles().Select(file => file.Value.ToArray()));
        Assert.All(ListFiles(), file => Assert.Equal(Files.QueueOf(3), DoozerPath.Parent(file.Path)));
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    public async Task Retry_TwoBatches_KeepTheirNamesAndWarnOnlyIfOneHasNoList(bool isFirstListed, bool isSecondListed)
    {
        string[] queued = [await PublishAsync("b"), await PublishAsync("a")];
        foreach ((string path, bool isListed) in queued.Zip([isFirstListed, isSecondListed]))
        {
            await FailAsync(path, "no tax rate");
            await CommitAsync(new DoozerWrite(isListed ? WriteKind.Set : WriteKind.Delete, Files.HandledListOf(path)));
        }

        CommandResult result = await RunAsync("streams", "retry", "--all");

        Assert.Equal(isFirstListed && isSecondListed, result.Error.Length == 0);
        Assert.True(Store.Current.Stat(queued[0]).Revision < Store.Current.Stat(queued[1]).Revision);
        Assert.True(Store.Current.Stat(queued[0]).IsFile);
    }

    [Fact]
    public async Task Streams_BatchWaitsForRoom_NamesThatCauseAndIsNotDiscardedWithItsStream()
    {
        string queued = await PublishAsync("a");
        await CommitAsync(new DoozerWrite(WriteKind.Set, Files.RoomRecordOf(queued), Record("too full", 0, FailureCause.NoRoom)));

        CommandResult list = await RunAsync("streams");
        CommandResult discard = await RunAsync("streams", "discard", "orders/a", "--force");

        Assert.Contains("too full", list.Output, StringComparison.Ordinal);
        Assert.Contains(FailureHints.RoomRemedy, list.Error, StringComparison.Ordinal);
        Assert.Contains(FailureHints.RoomRemedy, discard.Error, StringComparison.Ordinal);
        Assert.True(Store.Current.Stat(queued).IsFile);
    }

    [Fact]
    public async Task Commands_CauseIsEncrypted_AdviseNoDiscardAndAskBeforeOne()
    {
        string queued = await AppendAsync(Files.QueueOf(0), [.. "doozer:jwe:batch"u8]);
        await AppendAsync(Files.BlockagesOf(queued), [.. "doozer:jwe:record"u8]);

        CommandResult[] reports = [await RunAsync("streams"), await RunAsync("streams", "show", IdOf(queued))];
        CommandResult discard = await RunAsync("streams", "discard", IdOf(queued));

        Assert.All(reports, result => Assert.Contains(FailureHints.UnknownCause, result.Error, StringComparison.Ordinal));
        Assert.All(reports, result => Assert.DoesNotContain("discard", result.Error, StringComparison.Ordinal));
        Assert.Equal((2, true), (discard.ExitCode, Store.Current.Stat(queued).IsFile));
    }

    [Fact]
    public async Task Retry_AnotherOperatorTakesOneBatchMeanwhile_RetriesOnlyTheOthers()
    {
        string taken = await FailAsync(await PublishAsync("a"), "no tax rate");
        await FailAsync(await PublishAsync("b"), "no tax rate");
        BeforeNextWrite(() => Task.FromResult(Store.Delete(taken)));

        JsonNode result = await JsonAsync("streams", "retry", "--all");

        Assert.Equal((1, 1), (result["batches"]!.AsArray().Count, (int)result["gone"]!));
        Assert.Equal("orders/b", (string?)Assert.Single((await JsonAsync("streams"))["streams"]!.AsArray())!["stream"]);
    }

    [Theory]
    [InlineData("orders/a", null, 2, "failed blocking healthy pair")]
    [InlineData("orders/a", "n\n", 2, "failed blocking healthy pair")]
    [InlineData("orders/a", "y\n", 0, "healthy pair")]
    [InlineData("orders/a --force", null, 0, "healthy pair")]
    [InlineData("orders/a --force --queued", null, 0, "pair")]
    [InlineData("orders/a --force --dry-run", null, 0, "failed blocking healthy pair")]
    [InlineData("--all", null, 2, "failed blocking healthy pair")]
    [InlineData("--all --force", null, 0, "blocking healthy")]
    [InlineData("--all --force --provider other", null, 0, "failed blocking healthy pair")]
    [InlineData("failed", null, 0, "blocking healthy pair")]
    [InlineData("blocking", null, 0, "failed healthy pair")]
    [InlineData("healthy", null, 2, "failed blocking healthy pair")]
    [InlineData("pair", null, 2, "failed blocking healthy pair")]
    [InlineData("pair --force", null, 0, "failed blocking healthy")]
    public async Task Discard_Target_KeepsWhatWasNotAgreedTo(string target, string? answer, int exitCode, string kept)
    {
        OrderedDictionary<string, string> paths = new()
        {
            ["failed"] = await FailAsync(await PublishAsync("a"), "no tax rate"),
            ["blocking"] = await BlockAsync(await PublishAsync("a"), "no tax rate"),
            ["healthy"] = await PublishAsync("a"),
            ["pair"] = await FailAsync(await AppendAsync(Files.QueueOf(0), Batch("b", ["bad", "good"])), "no tax rate"),
        };
        string[] words = [.. target.Split(' ').Select(word => paths.TryGetValue(word, out string? path) ? IdOf(path) : word)];

        CommandResult result = await new CommandRun { Answer = answer }.RunAsync(["-a", Uri, "streams", "discard", .. words], []);

        Assert.Equal(exitCode, result.ExitCode);
        Assert.Equal(kept, string.Join(' ', paths.Where(each => Store.Current.Stat(each.Value).IsFile).Select(each => each.Key)));
    }

    [Fact]
    public async Task Commands_HandlerStillHangsOnAFailedBatch_AdviseARestartAndSpareTheNextBatch()
    {
        string hung = await FailAsync(await PublishAsync("a"), "the handler hangs", FailureCause.TimedOut);
        string next = await BlockAsync(await PublishAsync("a"), "no answer yet", FailureCause.Slow);

        CommandResult failed = await RunAsync("streams", "show", IdOf(hung));
        CommandResult[] results =
        [
            await RunAsync("streams"), await RunAsync("streams", "show", IdOf(next)),
            await RunAsync("streams", "discard", "orders/a", "--force"),
            await RunAsync("streams", "discard", "orders/a", "--force"), await RunAsync("streams", "discard", IdOf(next)),
        ];

        Assert.All(
            [failed, .. results[..4]], result => Assert.Matches("first discard .* hang again, and then restart", result.Error));
        Assert.All(results, result => Assert.DoesNotMatch($"streams (show|discard) {IdOf(next)}", result.Error));
        Assert.Equal([0, 0, 0, 1, 2], results.Select(result => result.ExitCode));
        Assert.True(Store.Current.Stat(next).IsFile);
    }

    [Fact]
    public async Task Retry_BatchHasNoList_WarnsBeforeItWritesAndKeepsTheId()
    {
        string id = IdOf(await FailAsync(await PublishAsync("a"), "no tax rate"));

        CommandResult[] previews = [await RunAsync("streams", "show", id), await RunAsync("streams", "retry", id, "--dry-run")];
        await RunAsync("streams", "retry", id);

        Assert.All(previews, result => Assert.Contains("may apply it twice", result.Error, StringComparison.Ordinal));
        Assert.Equal("queued", (string?)(await JsonAsync("streams", "show", id))["state"]);
    }

    [Fact]
    public async Task List_NoStreamHasBatches_SaysSo() =>
        Assert.Contains("no stream with queued or failed batches", (await RunAsync("streams")).Error, StringComparison.Ordinal);

    [Fact]
    public async Task Discard_BatchFailsMeanwhile_DeletesItFromFailed()
    {
        string path = await BlockAsync(await PublishAsync("a"), "no tax rate");
        BeforeNextWrite(() => FailAsync(path, "no tax rate"));

        Assert.Equal("discarded 1 batch of orders/a\n", (await RunAsync("streams", "discard", IdOf(path))).Output);
        Assert.Empty((await JsonAsync("streams"))["streams"]!.AsArray());
    }

    [Fact]
    public async Task Batches_AreEncrypted_AreReadWithTheKeyAndRepairedWithoutIt()
    {
        string first = await FailAsync(await PublishAsync("secret"), "no tax rate");
        string second = await FailAsync(await PublishAsync("secret"), "no tax rate");
        Assert.Equal(0, (await WithKeysAsync("encrypt", $"{Files.Root}/**")).ExitCode);

        Assert.Matches("orders/secret.*no tax rate", (await WithKeysAsync("streams")).Output);
        Assert.Contains("Amount", (await WithKeysAsync("streams", "show", IdOf(first))).Output, StringComparison.Ordinal);
        CommandResult list = await RunAsync("streams");
        Assert.Matches(@"\(encrypted\) +failed +0 +2 ", list.Output);
        Assert.Contains(FirstKeyId, list.Error, StringComparison.Ordinal);
        Assert.NotNull((string?)(await JsonAsync("streams", "show", IdOf(first)))["problem"]);
        var mistyped = new CommandRun { Environment = { [EncryptionKeys.FileVariable] = "no-such-key-file" } };
        Assert.Contains("(encrypted)", (await mistyped.RunAsync(["-a", Uri, "streams"], [])).Output, StringComparison.Ordinal);

        Assert.Equal(0, (await RunAsync("streams", "discard", IdOf(second))).ExitCode);
        Assert.Equal(0, (await RunAsync("streams", "retry", "(encrypted)")).ExitCode);
        Assert.Equal(FirstKeyId, KeyIdAt(Assert.Single(ListFiles()).Path));
        Assert.Matches("orders/secret +queued +1 +0 ", (await WithKeysAsync("streams")).Output);
    }

    [Theory]
    [InlineData("show orders/a", 2)]
    [InlineData("discard orders/a --force --queued", 2)]
    [InlineData("show orders/a --provider events", 0)]
    [InlineData("show orders/a --service depot", 0)]
    [InlineData("show (unreadable)", 0)]
    [InlineData("retry orders/a --provider events", 1)]
    [InlineData("discard orders/a --provider events --force", 1)]
    [InlineData("show orders/none", 3)]
    [InlineData("discard 999", 3)]
    [InlineData("retry", 2)]
    [InlineData("retry orders/a --all", 2)]
    [InlineData("show --all", 2)]
    [InlineData("retry --all --queued", 2)]
    [InlineData("show *", 2)]
    public async Task Command_TargetIsAmbiguousMissingOrHealthy_ChangesNothing(string command, int exitCode)
    {
        await PublishAsync("a");
        await AppendAsync(new StreamFiles("depot", "other").QueueOf(0), Batch("a", ["x"]));
        long revision = Store.Set($"{Files.FailedOf(1)}/junk", "junk");

        CommandResult result = await RunAsync(["streams", .. command.Split(' ')]);

        Assert.Equal((exitCode, revision), (result.ExitCode, Store.Current.Revision.Value));
        Assert.DoesNotContain("bug", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false, 60)]
    [InlineData(false, 61)]
    [InlineData(true, 0)]
    public async Task Status_EventsAreDelayedOrFailed_AddsALineAndKeepsItsVerdict(bool hasFailed, int age)
    {
        CommandResult before = await StatusAsync(DateTimeOffset.UnixEpoch.AddYears(31));
        string path = await PublishAsync("a");
        DateTimeOffset published = Store.Current.GetEntry(path)!.Time!.Value;
        if (hasFailed)
        {
            await FailAsync(path, "no tax rate");
        }

        CommandResult text = await StatusAsync(published.AddSeconds(age));
        JsonNode provider = JsonNode.Parse((await StatusAsync(published.AddSeconds(age), "--json")).Output)!["streams"]![0]!;

        Assert.Equal(hasFailed || age > 60, text.Output.Contains("'doozer streams'", StringComparison.Ordinal));
        Assert.Equal((before.ExitCode, before.Output.Split('\n')[^2]), (text.ExitCode, text.Output.Split('\n')[^2]));
        Assert.Equal((hasFailed ? 1 : 0, age > 60), ((int)provider["failed"]!, (bool)provider["delayed"]!));

        Task<CommandResult> StatusAsync(DateTimeOffset now, params string[] options)
        {
            Store.Status = Store.Status with { Leader = Store.Self, Voters = [Store.Self], Revision = Store.Current.Revision };
            var run = new CommandRun();
            run.Time.Advance(now - run.Time.GetUtcNow());
            return run.RunAsync(["-a", Uri, "status", .. options], []);
        }
    }

    private static string IdOf(string path) => path.Split('/')[^1].TrimStart('0');

    private static byte[] Batch(string key, List<object> events, byte[]? context = null) =>
    [
        .. BatchHeader.Write("orders"u8.ToArray(), Encoding.UTF8.GetBytes(key), context?.Length ?? 0), .. context ?? [],
        .. Serializer.SerializeToArray(events),
    ];

    private static byte[] Record(string reason, int events, FailureCause cause) => new FailureRecord(
        "orders", null, null, [new(cause, reason, "billing", 5, reason)],
        [.. Enumerable.Repeat(new EventText("Order", JsonSerializer.SerializeToElement(new { Amount = reason })), events)])
        .ToJson();

    private List<DoozerEntry> ListFiles() => [.. Store.Current.Walk(Glob.Parse($"{Files.Root}/**"))];

    private async Task<JsonNode> JsonAsync(params string[] args) => JsonNode.Parse((await RunAsync([.. args, "--json"])).Output)!;

    private void BeforeNextWrite(Func<Task> change) => Store.OnWrite = async _ =>
    {
        Store.OnWrite = null;
        await change();
        return null;
    };

    private Task<string> PublishAsync(string key) => AppendAsync(Files.QueueOf(0), Batch(key, ["event"]));

    private Task<string> DelayAsync(string key, int year) => AppendAsync(
        DelayedBatches.DirectoryOf(Files.Root, queue: 0, new(year, 6, 1, 0, 0, 0, TimeSpan.Zero)), Batch(key, ["event"]));

    private async Task<string> ScheduleAsync(TimeoutOwner owner, int year)
    {
        string batch = await DelayAsync("a", year);
        string directory = TimeoutPointer.DirectoryOf(Files, DoozerPath.Parent(batch), "/grain/shop/Default/a/state", owner.Name);
        await AppendAsync(directory, TimeoutPointer.Format(owner));
        return batch;
    }

    private async Task<string> BlockAsync(string queued, string reason, FailureCause cause = FailureCause.Error)
    {
        await AppendAsync(Files.BlockagesOf(queued), Record(reason, events: 1, cause));
        return queued;
    }

    private async Task<string> FailAsync(string queued, string reason, FailureCause cause = FailureCause.Error)
    {
        ReadOnlyMemory<byte> value = Store.Current.GetEntry(queued)!.Value;
        int events = WireJson.ReadEvents(BatchHeader.TryRead(value)!.Value.Events).Events.Count;
        await CommitAsync(
            new(WriteKind.Delete, queued), new(WriteKind.Set, Files.FailedPathOf(queued), value),
            new(WriteKind.Append, Files.ReasonsOf(queued), Record(reason, events, cause)));
        return Files.FailedPathOf(queued);
    }

    private async Task<string> AppendAsync(string directory, byte[] value)
    {
        await CommitAsync(new DoozerWrite(WriteKind.Append, directory, value));
        return DoozerWrite.AppendedPath(directory, Store.Current.Revision);
    }

    private async Task CommitAsync(params DoozerWrite[] writes)
    {
        Store.WallMs = new DateTimeOffset(2000, 1, 1, 0, 0, 1, TimeSpan.Zero).ToUnixTimeMilliseconds();
        Assert.Equal(default, (await Store.WriteAsync(new(Store.NewRequestId(), new([], writes, [])), default)).Error);
    }
}
