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

        var error = Assert.Throws<FormatException>(() => EncryptionKeys.FromEnvironment(variables.GetValueOrDefault));

        Assert.Contains(remedy, error.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(First[..20], error.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void File_BrokenAndThenCorrected_KeepsItsKeysWithOneWarningAndThenReloads()
    {
        var time = new FakeTimeProvider { AutoAdvanceAmount = TimeSpan.FromSeconds(1) };
        List<string> warnings = [];
        File.WriteAllText(_file, First);
        var codec = ValueCodec.Create(EncryptionKeys.FromFile(_file, time), warnings.Add);

        File.WriteAllText(_file, "");
        Assert.Equal([IdOf(First), IdOf(First)], [codec.RequireFirstKey().Id, codec.RequireFirstKey().Id]);
        File.WriteAllText(_file, Second);

        Assert.Equal(IdOf(Second), codec.RequireFirstKey().Id);
        Assert.Single(warnings);
    }

    private static string IdOf(string key) => EncryptionKeys.Parse(key).Load()[0].Id;
}
