using Doozer.Cli.Secrets;
using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests;

/// <summary>Tests the checks for a secret that gets the wrong key, is empty, or stays in plaintext.</summary>
public sealed class SecretCheckTests : EncryptionTest
{
    private const string Shop = "/config/shop";
    private const string Setting = $"{Shop}/Db/Password";

    [Theory]
    [InlineData($"put --encrypt {Setting}")]
    [InlineData($"add --encrypt {Shop}/Mail/Password")]
    [InlineData($"encrypt {Shop}/Name")]
    [InlineData($"import - --prefix {Shop} --encrypt Token")]
    [InlineData($"import - --prefix {Shop}/Mail --encrypt Token")]
    public async Task Command_KeyOfAnotherEnvironment_NamesBothIdsAndNeedsForce(string command)
    {
        await WithKeysAsync("put", "--encrypt", Setting, Password);
        Store.Set($"{Shop}/Name", "plain");
        string production = FirstKeyId;
        Keys = EncryptionKeys.Generate();
        Revision before = Store.Current.Revision;

        CommandResult result = await PipeAsync("Token=new", command.Split(' '));

        Assert.Matches($"^Error: .*key {FirstKeyId}, but {Setting} is encrypted with key {production}", result.Error);
        Assert.Equal((2, before), (result.ExitCode, Store.Current.Revision));
        Assert.Equal(0, (await PipeAsync("Token=new", Forced(command))).ExitCode);
        Assert.NotEqual(before, Store.Current.Revision);
    }

    [Fact]
    public async Task Encrypt_StatesWithTheKeyOfAnotherEnvironment_WarnsInTheDryRun()
    {
        await WithKeysAsync("put", "--encrypt", "/grain/shop/PubSubStore/stream%2F1/state", Password);
        Store.Set("/grain/shop/Default/cart%2F1/state", "plain");
        string production = FirstKeyId;
        Keys = EncryptionKeys.Generate();

        CommandResult result = await WithKeysAsync("encrypt", "/grain/shop/Default/**", "--dry-run");

        Assert.Matches($"warning: .*key {FirstKeyId}, but .* with key {production}", result.Error);
    }

    [Fact]
    public async Task Put_CiphertextOfAnotherEnvironment_IsRefused()
    {
        await WithKeysAsync("put", "--encrypt", "/config/staging/Password", Password);
        string staging = FirstKeyId;
        Keys = EncryptionKeys.Generate();
        await WithKeysAsync("put", "--encrypt", Setting, Password);

        CommandResult result = await PipeAsync(Store.Current.GetEntry("/config/staging/Password")!.Text, "put", $"{Shop}/Token");

        Assert.Matches($"key {staging}, but {Setting} .*{FirstKeyId}", result.Error);
        Assert.Null(Store.Current.GetEntry($"{Shop}/Token"));
    }

    [Fact]
    public async Task Put_DuringARotationAndBesideAnotherApplication_IsAccepted()
    {
        await WithKeysAsync("put", "--encrypt", "/config/billing/Password", Password);
        Keys = EncryptionKeys.Generate();
        Assert.Empty((await WithKeysAsync("put", "--encrypt", Setting, Password)).Error);
        Keys = $"{EncryptionKeys.Generate()},{Keys}";

        Assert.Empty((await WithKeysAsync("put", "--encrypt", $"{Shop}/Token", Password)).Error);
        Assert.Empty((await WithKeysAsync("put", "--encrypt", Setting, Password)).Error);
    }

    [Theory]
    [InlineData("", $"put --encrypt {Setting}")]
    [InlineData("\n", $"put --encrypt {Setting}")]
    [InlineData("Db__Password=", $"import - --prefix {Shop} --encrypt Db/*")]
    public async Task Command_EmptySecret_NeedsForce(string input, string command)
    {
        CommandResult result = await PipeAsync(input, command.Split(' '));

        Assert.Contains($"{Setting} is empty", result.Error, StringComparison.Ordinal);
        Assert.Equal((2, null), (result.ExitCode, Store.Current.GetEntry(Setting)));
        await PipeAsync(input, Forced(command));
        Assert.Equal(FirstKeyId, KeyIdAt(Setting));
    }

    [Theory]
    [InlineData("ConnectionStrings/*", "ConnectionStrings/Tenants/North", true)]
    [InlineData("ConnectionStrings/**", "connectionstrings:Orders", true)]
    [InlineData("ConnectionStrings/**", "Tenants/North/ConnectionStrings/Orders", true)]
    [InlineData("**/Password", "Password", true)]
    [InlineData("Password", "Mail/Password", true)]
    [InlineData("*/*Key", "Pay/Live/ApiKey", true)]
    [InlineData("Mail/Password", "Db/Password", false)]
    [InlineData("Mail/Password", "Mail/Host", false)]
    [InlineData("**/Password", "PasswordLength", false)]
    [InlineData("ConnectionStrings/*", "Limit", false)]
    public void Pattern_SettingThatItDoesNotMatch_IsNamedOnlyByItsSectionOrName(string pattern, string setting, bool isNamed) =>
        Assert.Equal(isNamed, new SettingPattern(pattern, Shop, $"{Shop}/{pattern}").Names($"{Shop}/{setting}"));

    [Fact]
    public async Task ImportForce_PatternMissesNestedSettings_NamesThemAndCountsTheEncryptedOnes()
    {
        Store.Set($"{Shop}/Db/Old", "kept");

        CommandResult result = await PipeAsync(
            "Db__Password=a\nDb__Tenants__North=b\nLimit=5\n", "import", "-", "--prefix", Shop, "--encrypt", "Db/*", "--force");

        Assert.Equal($"imported into {Shop}: 3 new, 0 changed, 0 unchanged\n", result.Output);
        Assert.Matches("Db/Old stays in plaintext.*\n.*Db/Tenants/North stays in plaintext", result.Error);
        Assert.Contains($"encrypted 1 of the 3 new or changed values, with key {FirstKeyId}", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("Limit", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task ImportDryRun_PatternMissesASettingThatItNames_DoesNotPrintItsValue()
    {
        CommandResult result = await PipeAsync(
            $"Db__Password=a\nPassword={Password}\n", "import", "-", "--prefix", Shop, "--encrypt", "**/Password", "--dry-run");

        Assert.Contains($"+ {Shop}/Password (plaintext, not shown)\n", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("Db:Password", "Db/**")]
    [InlineData("Db/Password", "Db:*")]
    public async Task Import_SettingInTheOtherSpelling_IsEncryptedAndNotPrinted(string stored, string pattern)
    {
        Store.Set($"{Shop}/{stored}", "placeholder");
        string[] command = ["import", "-", "--prefix", Shop, "--overwrite", "--encrypt", pattern];

        CommandResult planned = await PipeAsync($"Db__Password={Password}", [.. command, "--dry-run"]);
        await PipeAsync($"Db__Password={Password}", command);

        Assert.DoesNotContain(Password, planned.Output, StringComparison.Ordinal);
        Assert.Equal(FirstKeyId, KeyIdAt($"{Shop}/{stored}"));
    }

    [Fact]
    public async Task Encrypt_SettingInAnotherSpelling_IsNamedAndKept()
    {
        Store.Set(Setting, Password);
        Store.Set($"{Shop}/db:User", "root");
        Store.Set("/config/billing/Db/User", "root");

        CommandResult result = await WithKeysAsync("encrypt", $"{Shop}/Db/**");

        Assert.Contains($"{Shop}/db:User stays in plaintext", result.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("billing", result.Error, StringComparison.Ordinal);
        Assert.Equal((0, "encrypted 1 of 1 files\n"), (result.ExitCode, result.Output));
    }
}
