using Doozer.Cli.Tests.Support;
using Google.Protobuf;
using Orleans.Doozer;
using Orleans.Doozer.Gateway.Tests.Support;
using Orleans.Doozer.Protocol;
using Orleans.Doozer.Protocol.Wire;
using Orleans.Doozer.Security;

namespace Doozer.Cli.Tests;

/// <summary>Every command that writes refuses the same mistakes, unless it is forced.</summary>
public sealed class WriteCheckTests : EncryptionTest
{
    private const string Shop = "/config/shop";
    private const string Secret = $"{Shop}/Db/Password";
    private const string State = "/grain/shop/Default/cart%2F1/state";
    private const string Setting = $"{Shop}/Prices/Discount";
    private const string Upper = $"{Shop}/PRICES/DISCOUNT";

    [Theory]
    [InlineData($"put {Secret} text", "", $"{Secret} is encrypted")]
    [InlineData($"set {Secret} -1", "text", $"{Secret} is encrypted")]
    [InlineData($"put --compress {State} text", "", $"{State} is encrypted")]
    [InlineData("txn", $"set /other 1\nset {Secret} text", $"{Secret} is encrypted")]
    [InlineData("txn", $"if /other exists\nelse\nset {Secret} text", $"{Secret} is encrypted")]
    [InlineData("load --overwrite", $"/other 1\n{State} text\n", $"{State} is encrypted")]
    [InlineData($"put {Upper} 20", "", Setting)]
    [InlineData($"put {Shop}/prices/discount 20", "", Setting)]
    [InlineData($"put {Shop}/db:password text", "", Secret)]
    [InlineData($"touch {Shop}/prices/discount", "", Setting)]
    [InlineData($"add {Upper} 20", "", Setting)]
    [InlineData("txn", $"set {Upper} 20", Setting)]
    [InlineData("load", $"{Upper} 20\n", Setting)]
    [InlineData("load", $"{Shop}/new 1\n{Shop}/NEW 2\n", $"{Shop}/new")]
    [InlineData($"import - --prefix {Shop}/PRICES", "Discount=20", Setting)]
    [InlineData($"import - --prefix {Shop} --encrypt Mail/*", "Mail__Key=a\nMail__Backup__Key=b", "Mail/Backup/Key")]
    public async Task Command_WouldLoseOrExposeData_WritesOnlyWithForce(string command, string input, string cause)
    {
        await FillAsync();
        Revision before = Store.Current.Revision;

        CommandResult refused = await PipeAsync(input, command.Split(' '));

        Assert.Equal((2, "", before), (refused.ExitCode, refused.Output, Store.Current.Revision));
        Assert.Contains(cause, refused.Error, StringComparison.Ordinal);
        await PipeAsync(input, Forced(command));
        Assert.NotEqual(before, Store.Current.Revision);
    }

    [Theory]
    [InlineData($"add {Secret} default", "", 1)]
    [InlineData($"set {Secret} 1 text", "", 1)]
    [InlineData("txn", $"if {Secret} missing\nset {Secret} default", 1)]
    [InlineData("load", $"{Secret} text\n", 1)]
    [InlineData($"import - --prefix {Shop} --prune --dry-run", "Limit=1", 0)]
    public async Task Command_MistakeWouldNotBeWrittenAnyway_KeepsItsExitCode(string command, string input, int exitCode)
    {
        await FillAsync();
        Revision before = Store.Current.Revision;

        CommandResult result = await PipeAsync(input, command.Split(' '));

        Assert.Equal((exitCode, before), (result.ExitCode, Store.Current.Revision));
    }

    [Theory]
    [InlineData($"put {Setting} 20", "")]
    [InlineData("put /config/SHOP/Prices/Discount 20", "")]
    [InlineData("txn", $"del {Setting}\nset {Upper} 20")]
    [InlineData("txn", "set /data/a 1\nset /data/A 2")]
    [InlineData($"import - --prefix {Shop} --overwrite", "PRICES__DISCOUNT=20")]
    public async Task Command_LeavesOneFileForEachSetting_IsAccepted(string command, string input)
    {
        Store.Set(Setting, "10");

        CommandResult result = await PipeAsync(input, command.Split(' '));

        Assert.Equal((0, ""), (result.ExitCode, result.Error));
    }

    [Theory]
    [InlineData(Secret, Secret, "returns to plaintext")]
    [InlineData($"{Shop}/PRICES", Upper, Setting)]
    public async Task Rollback_RestoresPlaintextOrAnotherSpelling_NeedsForce(string root, string path, string cause)
    {
        long target = Store.Set(path, "earlier");
        Store.Delete(path);
        await FillAsync();
        Revision before = Store.Current.Revision;
        string command = $"rollback {root} --to {target}";

        CommandResult refused = await RunAsync(command.Split(' '));

        Assert.Equal((2, before), (refused.ExitCode, Store.Current.Revision));
        Assert.Contains(cause, refused.Error, StringComparison.Ordinal);
        await RunAsync(Forced(command));
        Assert.Equal("earlier", Store.Current.GetEntry(path)!.Text);
    }

    [Fact]
    public async Task Load_CiphertextOfAnotherEnvironmentOverAState_IsRefused()
    {
        await FillAsync();
        string dump = (await RunAsync("dump", State)).Output;
        Keys = EncryptionKeys.Generate();
        await WithKeysAsync("put", "--encrypt", "--force", State, Password);

        Assert.Equal(2, (await PipeAsync(dump, "load", "--overwrite")).ExitCode);
        Assert.Equal(Password, await DecodeAsync(State));
    }

    [Theory]
    [InlineData($"{Shop}/**", Setting, 0)]
    [InlineData(Setting, Setting, 0)]
    [InlineData($"{Shop}/Prices/**", Setting, 0)]
    [InlineData($"{Shop}/Prices/**", $"{Shop}/Prices/DISCOUNT", 2)]
    public async Task Put_TokenMayNotReadTheApplication_ChecksTheFilesThatItMayRead(string glob, string path, int exitCode)
    {
        string secret = ClusterSecret.Create();
        await using GatewayHost host = await GatewayHost.StartAsync(listen: tls => tls.UseTls(ClusterIdentity.FromSecret(secret)));
        host.Store.Set(Setting, "10");
        string token = (await RunAsAsync("DOOZER_SECRET", secret, ["access", "add", "shop", "--write", glob])).Output.Trim();

        CommandResult result = await RunAsAsync("DOOZER_TOKEN", token, ["put", path, "20"]);

        Assert.Equal((exitCode, exitCode == 0), (result.ExitCode, host.Store.Current.GetEntry(path)?.Text == "20"));

        Task<CommandResult> RunAsAsync(string variable, string credential, string[] args) =>
            new CommandRun { Environment = { [variable] = credential } }
                .RunAsync(["-a", $"doozer:?ca={host.Address}", .. args], []);
    }

    [Theory]
    [InlineData(Setting, 0)]
    [InlineData(Upper, 2)]
    public async Task Put_OnTheOriginalServer_ChecksWithTheOriginalVerbs(string path, int exitCode)
    {
        int writes = 0;
        await using var original = ScriptedPeer.Answering(request => request.Verb switch
        {
            DoozerVerb.Set => new Response { Rev = 5 + ++writes },
            DoozerVerb.Walk when request.Offset > 0 => new Response { ErrCode = ServerError.Range },
            _ => new Response { Path = Setting, Rev = 5, Value = ByteString.CopyFromUtf8("10") },
        });

        CommandResult result = await CommandRun.OfAsync("-a", original.Uri, "put", path, "20");

        Assert.Equal((exitCode, exitCode == 0), (result.ExitCode, writes == 1));
    }

    private async Task FillAsync()
    {
        Store.Set(Setting, "10");
        Assert.Equal(0, (await WithKeysAsync("put", "--encrypt", Secret, Password)).ExitCode);
        Assert.Equal(0, (await WithKeysAsync("put", "--encrypt", State, Password)).ExitCode);
    }
}
