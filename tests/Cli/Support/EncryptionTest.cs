using System.Text;
using Orleans.Doozer;

namespace Doozer.Cli.Tests.Support;

/// <summary>Runs commands with an encryption key in their environment.</summary>
public abstract class EncryptionTest : GatewayTest
{
    private protected const string Password = "hunter2-of-the-shop";

    private protected string Keys { get; set; } = EncryptionKeys.Generate();

    private protected string FirstKeyId => EncryptionKeys.Parse(Keys).Load()[0].Id;

    /// <summary>Splits a command line, and adds <c>--force</c> after its verb.</summary>
    private protected static string[] Forced(string command) => [command.Split(' ')[0], "--force", .. command.Split(' ')[1..]];

    private protected Task<CommandResult> WithKeysAsync(params string[] args) => PipeAsync("", args);

    private protected Task<CommandResult> PipeAsync(string input, params string[] args) =>
        new CommandRun { Environment = { [EncryptionKeys.KeyVariable] = Keys } }
            .RunAsync(["-a", Uri, .. args], Encoding.UTF8.GetBytes(input));

    private protected string? KeyIdAt(string path) => ValueCodec.FindKeyId(path, Store.Current.GetEntry(path)!.Value.Span);

    private protected async Task<string> DecodeAsync(string path) => (await WithKeysAsync("get", "--decode", path)).Output;
}
