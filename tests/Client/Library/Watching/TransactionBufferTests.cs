using static Orleans.Doozer.Client.Tests.Watching.Script;

namespace Orleans.Doozer.Client.Tests.Watching;

/// <summary>Tests how the client holds back the changes of a transaction until its end.</summary>
public sealed class TransactionBufferTests
{
    private readonly TransactionBuffer _buffer = new();

    [Fact]
    public void Add_TransactionSpansPages_ReleasesItWithItsEnd()
    {
        Assert.Equal("/a@1", Describe(_buffer.Add(new(Changes("/a@1 /a@2"), new(1)))));
        Assert.Empty(_buffer.Add(new(Changes("/b@3"), new(1))));
        Assert.Equal("/a@2 /b@3", Describe(_buffer.Add(new([], new(4)))));
    }

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, true)]
    public void Buffer_ValuesAndOverheadExceedEightMebibytes_IsFullUntilTheyAreReleased(int previousBytes, bool isFull)
    {
        _buffer.Add(new([Sized(2, (8 << 20) - 256, previousBytes)], new(1)));
        Assert.Equal(isFull, _buffer.IsFull);

        _buffer.Add(new([], new(2)));

        Assert.False(_buffer.IsFull);
    }
}
