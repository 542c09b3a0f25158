using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

/// <summary>Tests the warning about a write that takes a file from its lease.</summary>
public sealed class EphemeralWriteTests : GatewayTest
{
    private const string Cleared = "/grain/shop/Default/cart%2F1/state";

    [Theory]
    [InlineData("put /held new", "", true)]
    [InlineData("set /held -1 new", "", true)]
    [InlineData("touch /held", "", false)]
    [InlineData("import - --overwrite", """{"held":"new"}""", true)]
    [InlineData("txn", "if /held missing\nelse\nset /held new\n", true)]
    [InlineData("txn", "if /held missing\nset /held new\n", false)]
    [InlineData("txn", "set /held new\ndel /held\n", false)]
    [InlineData("put /other new", "", false)]
    [InlineData($"put {Cleared} new", "", false)]
    public async Task Write_BesideEphemeralFiles_WarnsIfItMakesOnePersistent(string command, string input, bool warns)
    {
        var lease = new LeaseId(7);
        Store.Set(lease.Path, "7200000 test");
        DoozerWrite[] writes =
            [new(WriteKind.Set, "/held", default, lease), new(WriteKind.Set, Cleared, OrleansFiles.Tombstone.ToArray(), lease)];
        await Store.WriteAsync(new(Store.NewRequestId(), new DoozerTransaction([], writes, [])), default);

        CommandResult result = await CommandRun.WithInputAsync(input, ["-a", Uri, .. command.Split(' ')]);

        Store.Delete(lease.Path);
        Assert.Matches(warns ? "/held was ephemeral" : "^$", result.Error);
        Assert.Equal(warns, Store.Current.Stat("/held").Exists);
    }
}
