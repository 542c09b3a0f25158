using Doozer.Cli.Tests.Support;
using static Doozer.Cli.Tests.Importing.AzureExport;

namespace Doozer.Cli.Tests.Importing;

/// <summary>An import has the meaning of its source, and leaves alone the keys that it cannot import.</summary>
public sealed class SourceMeaningTests : GatewayTest
{
    private const string Secret = "https://shop.vault.azure.net/secrets/db";
    private const string KeyVault = "application/vnd.microsoft.appconfig.keyvaultref+json";
    private const string Snapshot = "application/json; profile=\"https://azconfig.io/mime-profiles/snapshot-ref\"; charset=utf-8";

    [Theory]
    [InlineData("A=1\nDb__Password", "Db/password")]
    [InlineData("A=1\nSQLCONNSTR_Db", "ConnectionStrings/Db_ProviderName")]
    [InlineData($$"""{"Password": {"uri": "{{Secret}}"}, "A": 1}""", "Password")]
    [InlineData($$"""{"Password": {"uri": "{{Secret}}"}, "A": 1}""", "Password/uri")]
    [InlineData($$"""{"Password": "{\"uri\":\"{{Secret}}\"}", "A": 1}""", "Password")]
    [InlineData("""[{"key":"A","flags":0,"value":"MQ=="},{"key":"B","flags":0,"value":"MQ==","session":"7"}]""", "B")]
    [InlineData($$"""[{"key": "A", "value": "1", "label": null}, {"key": "Password", "value": "{\"uri\":\"{{Secret}}\"}"}]""", "Password")]
    [InlineData($"A=1\nPassword={{\"uri\":\"{Secret}\"}}", "Password")]
    [InlineData("A=1\nPassword={\"uri\"\\: \"https\\://shop.vault.azure.net/secrets/db\"}", "Password")]
    [InlineData($"A=1\nPassword=@Microsoft.KeyVault(SecretUri={Secret})", "Password")]
    [InlineData("""{"Password": "@Microsoft.KeyVault(VaultName=shop;SecretName=db)", "A": 1}""", "Password")]
    public async Task Prune_SkippedKey_IsNamedAndKept(string input, string name)
    {
        Store.Set($"/c/{name}", "stored");
        Store.Set("/c/Surplus", "1");

        string warnings = await AssertImportAsync(input, $"/c/A 1\n/c/{name} stored\n", "--prune");

        Assert.Contains($"/c/{name} is skipped", warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"A": {"uri": "https://shop/secrets/db"} }""", "/c/A/uri https://shop/secrets/db\n")]
    [InlineData($$"""{"A": {"uri": "{{Secret}}", "v": 1} }""", $"/c/A/uri {Secret}\n/c/A/v 1\n")]
    [InlineData($$"""{"A:uri": "{{Secret}}"}""", $"/c/A/uri {Secret}\n")]
    public async Task Import_UriThatIsNoReference_IsASetting(string input, string expected) =>
        Assert.Empty(await AssertImportAsync(input, expected));

    [Fact]
    public async Task Prune_SnapshotReference_NamesEachReferenceAndDeletesNothing()
    {
        Store.Set("/c/FromSnapshot", "1");
        string input = Of(
            Item("A", "1"), Item("B", "{}", KeyVault), Item("C", "{}", KeyVault),
            Item("D", """{"snapshot_name":"s"}""", Snapshot));

        string warnings = await AssertImportAsync(input, "/c/A 1\n/c/FromSnapshot 1\n", "--prune");

        Assert.Matches("(?s)'B' is a Key Vault.*'C' is a Key Vault.*'D' is a snapshot reference", warnings);
        await AssertImportAsync(
            """{"R": {"snapshot_name": "s"}}""", "/c/A 1\n/c/FromSnapshot 1\n/c/R/snapshot_name s\n", "--prune");
    }

    [Theory]
    [InlineData("""[{"key": "R", "value": "{\"snapshot_name\":\"s\"}", "label": null}]""")]
    [InlineData("""R={"snapshot_name":"s"}""")]
    public async Task Prune_SnapshotReferenceWithoutAContentType_DeletesNothing(string input)
    {
        Store.Set("/c/FromSnapshot", "1");

        string warnings = await AssertImportAsync(input, "/c/FromSnapshot 1\n/c/R {\"snapshot_name\":\"s\"}\n", "--prune");

        Assert.Contains("looks like a snapshot reference", warnings, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Import_KeyVaultReferenceWithAnotherContentType_Warns()
    {
        const string Reference = $"@Microsoft.KeyVault(SecretUri={Secret})";

        string warnings = await AssertImportAsync(Of(Item("P", Reference, "text/plain")), $"/c/P {Reference}\n");

        Assert.Contains("looks like a Key Vault reference", warnings, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(@"\0,prod", "/c/L/Max 50\n/c/L/Min 1\n")]
    [InlineData(@"prod,\0", "/c/L/Key 3\n/c/L/Max 5\n/c/L/Min 1\n/c/L/Off 2\n")]
    public Task Import_LabelsOverlapInsideJson_TheLaterOneWins(string labels, string expected)
    {
        string input = Of(
            Item("L", """{"Max": 5, "Min": 1, "Off": 2, "Key": 3}""", "application/json"),
            Item("L:Max", "50", label: "prod"),
            Item("L:Off", null, label: "prod"),
            Item("L:Key", "{}", KeyVault, "prod"));
        return AssertImportAsync(input, expected, "--label", labels, "--force");
    }

    [Theory]
    [InlineData("\"true\"", true, false)]
    [InlineData("\"False\"", false, false)]
    [InlineData("\"yes\"", false, true)]
    [InlineData("1", false, true)]
    public async Task Import_EnabledIsNoJsonBoolean_ReadsBooleanTextOrWarns(string enabled, bool isOn, bool warns)
    {
        string input = Of(Flag("A", $$"""{"id": "A", "enabled": {{enabled}} }"""));

        Assert.Equal(warns, (await AssertImportAsync(input, $"/c/FeatureManagement/A {isOn}\n")).Length > 0);
    }

    [Fact]
    public async Task Import_OnlyAParameterOrNoOverwrite_KeepsTheStoredFlag()
    {
        const string Filter = "/c/FeatureManagement/A/EnabledFor/0";
        Store.Set($"{Filter}/Name", "Percentage");

        Assert.Equal(1, (await ImportAsync("FeatureManagement__A=true", "--prefix", "/c")).ExitCode);
        await AssertImportAsync(
            "FeatureManagement__A__EnabledFor__0__Parameters__Value=5",
            $"{Filter}/Name Percentage\n{Filter}/Parameters/Value 5\n");
    }

    [Fact]
    public async Task Import_ListedFlagMoved_KeepsItsStoredPositionUnlessPruned()
    {
        const string List = "/c/feature_management/feature_flags";
        const string Input = """{"feature_management": {"feature_flags": [{"id": "A"}, {"id": "B"}]}}""";
        Store.Set($"{List}/0/id", "B");

        await AssertImportAsync(Input, $"{List}/0/id B\n{List}/2/id A\n");
        await AssertImportAsync(Input, $"{List}/0/id A\n{List}/1/id B\n", "--prune");
    }

    /// <summary>Imports with <c>--overwrite</c>, checks the resulting files, and returns the warnings.</summary>
    private async Task<string> AssertImportAsync(string input, string expected, params string[] options)
    {
        CommandResult result = await ImportAsync(input, ["--prefix", "/c", "--overwrite", .. options]);
        Assert.True(result.ExitCode == 0, result.Error);
        Assert.Equal(expected, (await RunAsync("dump", "/c/**")).Output);
        return result.Error;
    }
}
