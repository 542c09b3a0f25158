using Microsoft.Extensions.Options;
using Orleans.Serialization;
using Orleans.Storage;

namespace Orleans.Doozer.Providers.Tests;

/// <summary>Tests that the stored bytes of a state are those that Orleans' serializer returns.</summary>
public sealed class StateSerializerTests
{
    private readonly JsonGrainStorageSerializer _serializer = new(
        new OrleansJsonSerializer(Options.Create(new OrleansJsonSerializerOptions())));

    [Theory]
    [InlineData('a', 0)]
    [InlineData('a', 300_000)]
    [InlineData('\n', 10)]
    [InlineData('\u00e9', 5_000)]
    [InlineData(0xd800, 1)]
    [InlineData(0xdc00, 3_000)]
    public void SerializeToBytes_WithAnyText_EqualsOrleansBytes(int character, int count)
    {
        List<string> state = [new((char)character, count), string.Concat(Enumerable.Repeat("a\U0001F600", count))];

        Assert.Equal(_serializer.Serialize(state).ToArray(), _serializer.SerializeToBytes(state).ToArray());
    }

    [Fact]
    public void SerializeToBytes_WithNull_EqualsOrleansBytes() =>
        Assert.Equal(_serializer.Serialize<string?>(null).ToArray(), _serializer.SerializeToBytes<string?>(null).ToArray());

    [Fact]
    public void SerializeToBytes_AfterAFailure_HasNoBytesOfTheFailedState()
    {
        var failing = Enumerable.Range(-10_000, 10_001).Select(number => 1 / number);
        Assert.Throws<DivideByZeroException>(() => _serializer.SerializeToBytes(failing));

        Assert.Equal("7"u8, _serializer.SerializeToBytes(7).Span);
    }
}
