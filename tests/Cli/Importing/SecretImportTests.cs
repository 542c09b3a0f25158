using Doozer.Cli.Tests.Support;
using Orleans.Doozer;

namespace Doozer.Cli.Tests.Importing;

public sealed class SecretImportTests : EncryptionTest
{
    private const string Setting = "/c/Db/Password";
    private const string Input = $"Db__Password={Password}\nLimit=5\n";

    [Theory]
    [InlineData("/c/Db/*")]
    [InlineData("db/password")]
    public async Task Import_OverPlaintextAndRepeated_EncryptsOnce(string glob)
    {
        await DeployAsync(Input);

        CommandResult planned = await DeployAsync(Input, "--encrypt", glob, "--dry-run");
        CommandResult first = await DeployAsync(Input, "--encrypt", glob);
        CommandResult second = await DeployAsync(Input, "--encrypt", glob);

        Assert.StartsWith(
            $"- {Setting} (plaintext, not shown)\n+ {Setting} (encrypted)\n", planned.Output, StringComparison.Ordinal);
        Assert.Contains("versions purge", first.Error, StringComparison.Ordinal);
        Assert.Equal("imported into /c: 0 new, 0 changed, 2 unchanged\n", second.Output);
        Assert.Equal((FirstKeyId, null), (KeyIdAt(Setting), KeyIdAt("/c/Limit")));
    }

    [Fact]
    public async Task Import_NewValueWithoutTheOption_StaysEncrypted()
    {
        await WithKeysAsync("put", "--encrypt", Setting, "old");

        Assert.DoesNotContain(Password, (await DeployAsync(Input, "--dry-run")).Output, StringComparison.Ordinal);
        Assert.Equal(1, (await DeployAsync(Input)).ExitCode);
        await DeployAsync(Input, "--overwrite");

        Assert.Equal((FirstKeyId, Password), (KeyIdAt(Setting), await DecodeAsync(Setting)));
    }

    [Fact]
    public async Task Import_ComparisonNeedsAMissingKey_WritesNothing()
    {
        await WithKeysAsync("put", "--encrypt", Setting, "old");

        CommandResult result = await ImportAsync(Input, "--prefix", "/c", "--overwrite");

        Assert.Contains(FirstKeyId, result.Error, StringComparison.Ordinal);
        Assert.Null(Store.Current.GetEntry("/c/Limit"));
    }

    [Fact]
    public async Task Import_GlobMatchesNothing_WritesNothing()
    {
        Assert.Equal(2, (await DeployAsync(Input, "--encrypt", "Db/Pasword")).ExitCode);
        Assert.Null(Store.Current.GetEntry(Setting));
    }

    [Fact]
    public async Task Export_WithEncryptedFeatureFlags_ImportsWithoutTheKey()
    {
        const string WithFlag = $"{Input}feature_management__feature_flags__0__id=Beta\n";
        await DeployAsync(WithFlag, "--encrypt", "**");
        string export = (await RunAsync("export", "/c")).Output;

        await ImportAsync(export, "--prefix", "/copy");

        const string Unchanged = "imported into /c: 0 new, 0 changed, 3 unchanged\n";
        Assert.Equal(Unchanged, (await ImportAsync(export, "--prefix", "/c")).Output);
        Assert.Equal(Unchanged, (await DeployAsync(WithFlag)).Output);
        Assert.Equal(Password, await DecodeAsync("/copy/Db/Password"));
    }

    [Fact]
    public async Task Export_ImportedWithoutTheKey_RestoresAValueButUndoesNoRotation()
    {
        await DeployAsync(Input, "--encrypt", "Db/*");
        string export = (await RunAsync("export", "/c")).Output;
        await WithKeysAsync("put", "--encrypt", Setting, "other");
        await ImportAsync(export, "--prefix", "/c", "--overwrite");
        Keys = $"{EncryptionKeys.Generate()},{Keys}";
        await WithKeysAsync("encrypt", Setting, "--force");

        Assert.Equal(2, (await ImportAsync(export, "--prefix", "/c", "--overwrite")).ExitCode);
        Assert.Equal((FirstKeyId, Password), (KeyIdAt(Setting), await DecodeAsync(Setting)));
    }

    private Task<CommandResult> DeployAsync(string input, params string[] options) =>
        PipeAsync(input, ["import", "-", "--prefix", "/c", .. options]);
}
