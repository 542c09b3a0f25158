using System.CommandLine;
using Orleans.Doozer.Benchmarks;
using Orleans.Doozer.Benchmarks.CommandLine;

const int WrongUse = 1;

var root = new RootCommand("Load for Orleans.Doozer, named as in etcd's own benchmark tool, and comparisons with its peers on this machine.");
Command[] commands =
[
    .. ApplicationCommand.Create(), .. LoadCommands.Create(), .. HelperCommands.Create(), .. PlacementCommand.Create(),
    .. ProvidersCommand.Create(), .. StreamsCommand.Create(), .. CommitsCommand.Create(), .. FeaturesCommand.Create(),
    .. ViewsCommand.Create(), .. TimeoutsCommand.Create(),
];
foreach (var command in commands)
{
    root.Subcommands.Add(command);
}

root.Subcommands.Add(CompareCommand.Create());
root.Subcommands.Add(PageCommand.Create());
root.Subcommands.Add(StoresCommand.Create());
root.Subcommands.Add(ScaleCommand.Create());
root.Subcommands.Add(GrowthCommand.Create());
root.Subcommands.Add(QuotaCommand.Create());
root.Subcommands.Add(MigrationCommand.Create());
root.Subcommands.Add(MicroCommand.Create());
root.Subcommands.Add(TestClusterCommand.Create());
var parsed = root.Parse(args);
if (parsed.Errors.Count > 0 && args.Length > 0)
{
    Console.Error.WriteLine($"benchmark: {parsed.Errors[0].Message} --help after the command tells its options.");
    return WrongUse;
}

try
{
    return await parsed.InvokeAsync(new InvocationConfiguration { EnableDefaultExceptionHandler = false });
}
catch (UsageException exception)
{
    Console.Error.WriteLine($"benchmark: {exception.Message}");
    return WrongUse;
}
catch (OperationCanceledException)
{
    Console.Error.WriteLine("benchmark: cancelled");
    return WrongUse;
}
