using Doozer.Cli.Calls;
using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;

namespace Doozer.Cli.Tests;

/// <summary>Tests listings of many pages.</summary>
public sealed class LongListingTests : GatewayTest
{
    [Theory]
    [Trait(Tier.Name, Tier.Ci)]
    [InlineData("locks", 2_500)]
    [InlineData("locks", 25_000)]
    [InlineData("lease", 2_500)]
    [InlineData("lease", 25_000)]
    public async Task List_AnyNumberOfFiles_PrintsAllWithOneReadForEachPage(string verb, int files)
    {
        for (int number = 1; number <= files; number++)
        {
            Store.Set(verb == "lease" ? new LeaseId(number).Path : $"/lock/order{number}/{number:d16}", "7200000 shop");
        }

        int reads = 0;
        Store.OnRead = (_, _) => Task.FromResult(Interlocked.Increment(ref reads));

        CommandResult result = await RunAsync(verb);

        Assert.Equal((0, "", 1 + files), (result.ExitCode, result.Error, result.Output.Count(character => character == '\n')));
        Assert.InRange(reads, 1, 10 + (files / 1000));
    }

    [Theory]
    [InlineData("ls")]
    [InlineData("find")]
    public async Task List_FilesAndDirectoriesOnSeveralPages_PrintsAllWithFewReads(string verb)
    {
        List<string> names = [];
        List<string> paths = ["/app"];
        for (int number = 1000; number < 2200; number++)
        {
            // The directory precedes the file, although '/' is the greater character.
            Store.Set($"/app/{number}/a/x", "");
            Store.Set($"/app/{number}-b", "");
            names.AddRange($"{number}/", $"{number}-b");
            paths.AddRange($"/app/{number}", $"/app/{number}/a", $"/app/{number}/a/x", $"/app/{number}-b");
        }

        int reads = 0;
        Store.OnRead = (_, _) => Task.FromResult(Interlocked.Increment(ref reads));

        CommandResult result = await RunAsync(verb, "/app");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal(verb == "ls" ? names : paths, result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        Assert.InRange(reads, 1, 10);
    }

    [Theory]
    [InlineData("ls")]
    [InlineData("find")]
    public async Task List_LargeValues_PrintsEachEntryOnceWithoutReadingThemAll(string verb)
    {
        string value = new('x', 100_000);
        List<string> names = [];
        List<string> paths = ["/app"];
        for (int number = 100; number < 200; number++)
        {
            Store.Set($"/app/{number}/a/x", value);
            Store.Set($"/app/{number}/a/y", "");
            Store.Set($"/app/{number}-b", value);
            names.AddRange($"{number}/", $"{number}-b");
            paths.AddRange($"/app/{number}", $"/app/{number}/a", $"/app/{number}/a/x", $"/app/{number}/a/y", $"/app/{number}-b");
        }

        int reads = 0;
        Store.OnRead = (_, _) => Task.FromResult(Interlocked.Increment(ref reads));

        CommandResult result = await RunAsync(verb, "/app");

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
        Assert.Equal(verb == "ls" ? names : paths, result.Output.Split('\n', StringSplitOptions.RemoveEmptyEntries));

        // All values take 20 pages, whereas the names take a request each.
        Assert.True(reads > 100, $"{reads} reads");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task List_NodeRepeatsAPage_Fails(bool hasMoreAfterIt)
    {
        // A walk reaches the files of /a before /a-b, although '/' is the greater character.
        var paths = new Queue<string>(["/a/x", "/a-b", "/a/x"]);

        var files = new CommandChannel(AnswerAsync).Client.WalkAsync("/**", Session.At(1));

        await Assert.ThrowsAsync<CommandException>(() => files.ToListAsync().AsTask());

        Assert.Empty(paths);

        Task<Response> AnswerAsync(Request request, CancellationToken cancellationToken)
        {
            var page = new ReadAnswer { Files = { new FileState { Path = paths.Dequeue() } } };
            page.More = paths.Count > 0 || hasMoreAfterIt;
            return Task.FromResult(new Response { Value = page.ToByteString() });
        }
    }
}
