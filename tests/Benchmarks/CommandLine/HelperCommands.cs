using System.CommandLine;
using System.Globalization;
using Orleans.Doozer.Benchmarks.Load;

namespace Orleans.Doozer.Benchmarks.CommandLine;

/// <summary>The background loads of <c>compare</c>.</summary>
internal static class HelperCommands
{
    public static IEnumerable<Command> Create() => [CreateHold(), CreateGap()];

    private static Command CreateHold()
    {
        var options = new LoadOptions();
        var watches = new Option<int>("--watches") { Description = "How many", DefaultValueFactory = _ => 100_000 };
        var command = new Command("hold", "Hold watches that see nothing; prints 'ready' when they stand, ends with standard input")
        {
            watches,
        };
        options.AddTo(command);
        command.SetAction(async (parsed, token) =>
        {
            await using var context = await LoadContext.OpenAsync(options, parsed, token);
            var settings = new WatchSettings { Streams = 1, WatchesPerStream = LoadOptions.AtLeast(1, "--watches", parsed.GetValue(watches)) };
            var run = new WatchRun(context.Settings, settings, context.Sessions, context.Metering, new SilentView());
            await run.HoldAsync(async () =>
            {
                Console.WriteLine("ready");
                while (await Console.In.ReadLineAsync(token) is not null)
                {
                }
            });
        });
        return command;
    }

    private static Command CreateGap()
    {
        var options = new LoadOptions();
        var command = new Command(
            "gap",
            "Write continuously; print 'ready', wait for a line that announces a fault, then print the longest outage in ms");
        options.AddTo(command);
        command.SetAction(async (parsed, token) =>
        {
            await using var context = await LoadContext.OpenAsync(options, parsed, token);
            await using var writers = new GapWriters(context.Settings, context.Sessions);
            await writers.TakeLongestAsync(token);
            Console.WriteLine("ready");
            if (await Console.In.ReadLineAsync(token) is not null)
            {
                var longest = await writers.TakeLongestAsync(token);
                Console.WriteLine(longest.TotalMilliseconds.ToString("0.0", CultureInfo.InvariantCulture));
            }
        });
        return command;
    }
}
