using System.IO.Pipes;
using System.Text;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

public sealed class EncryptionKeysTests : IDisposable
{
    private static readonly string First = EncryptionKeys.Generate();
    private static readonly string Second = EncryptionKeys.Generate();
    private readonly string _file = Path.GetTempFileName();

    public void Dispose() => File.Delete(_file);

    [Theory]
    [InlineData("us-ascii", "\n")]
    [InlineData("utf-8", " \r\n\r\n")]
    [InlineData("utf-8", "\n\uFEFF")]
    [InlineData("utf-16", "\r\n")]
    public void File_SavedByAnEditor_HasItsKeysInOrder(string encoding, string gap)
    {
        File.WriteAllText(_file, gap + First + gap + Second + gap, Encoding.GetEncoding(encoding));

        Assert.Equal([IdOf(First), IdOf(Second)], EncryptionKeys.FromFile(_file).Load().Select(key => key.Id));
    }

    [Theory]
    [InlineData(EncryptionKeys.KeyVariable, 40, "doozer secret --encryption-key")]
    [InlineData(EncryptionKeys.FileVariable, 86, "path of a readable file")]
    public void Variable_ShortOrMisplacedKey_IsRejectedWithoutQuotingIt(string variable, int length, string remedy)
    {
        var variables = new Dictionary<string, string> { [variable] = First[..length] };

        var error = Assert.Throws<FormatException>(() => EncryptionKeys.FromEnvironment(variables.GetValueOrDefault)!.Load());

        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(First[..20], error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void File_BrokenAndThenCorrectedWhileIdle_KeepsItsKeysAndLogsEachChangeOnce()
    {
        var time = new FakeTimeProvider();
        using var lines = new LogLines();
        var logger = lines.CreateLogger("keys");
        File.WriteAllText(_file, First);
        var keys = EncryptionKeys.FromFile(_file, time);
        using var log = new KeyLog("the test", () => logger, logger.Reported);
        log.Start(keys);

        Rewrite($"{First}\n{Second[..60]}");
        Assert.Equal(IdOf(First), Assert.Single(keys.Load()).Id);
        Rewrite($"{Second}\n{First}");
        log.Dispose();
        Rewrite(Second);

        Assert.Collection(
            lines.All,
            line => Assert.Equal($"Encryption keys of the test: {IdOf(First)} (first key)", line),
            line => Assert.Matches("previous .*keys stay in use", line),
            line => Assert.Equal($"Encryption keys of the test: {IdOf(Second)} (first key), {IdOf(First)}", line));

        void Rewrite(string text)
        {
            File.WriteAllText(_file, text);
            time.Advance(TimeSpan.FromSeconds(1));
            time.Advance(TimeSpan.FromSeconds(1));
        }
    }

    [Fact]
    public void ProcessKeys_FileBecomesInvalid_StillServeALaterReader()
    {
        File.WriteAllText(_file, First);
        var process = ProcessWith(_file);
        process.Get();

        File.WriteAllText(_file, $"{First}\n{Second[..60]}");

        Assert.Equal(IdOf(First), new ValueCodec(process.Get).RequireFirstKey().Id);
    }

    [Fact]
    public void ProcessKeys_FirstReadFails_AreReadAgain()
    {
        var codec = new ValueCodec(ProcessWith(_file).Get);
        Assert.Throws<ValueCodecException>(codec.RequireFirstKey);

        File.WriteAllText(_file, First);

        Assert.Equal(IdOf(First), codec.RequireFirstKey().Id);
    }

    /// <summary>The first tier must be portable, and only Unix gives a pipe a path.</summary>
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public void ProcessKeys_FromAPipe_ServeEveryReader()
    {
        using var writer = new AnonymousPipeServerStream(PipeDirection.Out);
        using var reader = writer.ClientSafePipeHandle;
        var process = ProcessWith($"/dev/fd/{reader.DangerousGetHandle()}");
        writer.Write(Encoding.ASCII.GetBytes(First));
        writer.SafePipeHandle.Dispose();

        Assert.Equal(IdOf(First), new ValueCodec(process.Get).RequireFirstKey().Id);
        Assert.Equal(IdOf(First), new ValueCodec(process.Get).RequireFirstKey().Id);
        process.Get()!.Subscribe(contents => Assert.Null(contents.Problem));
    }

    private static ProcessKeys ProcessWith(string file) => new(name => name == EncryptionKeys.FileVariable ? file : null);

    private static string IdOf(string key) => EncryptionKeys.Parse(key).Load()[0].Id;
}
