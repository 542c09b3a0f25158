namespace Doozer.Cli.Tests;

public sealed class ByteSizeTests
{
    [Theory]
    [InlineData("0", 0L)]
    [InlineData("100MB", 100_000_000L)]
    [InlineData("1.5 GiB", 1_610_612_736L)]
    [InlineData("10mib", 10_485_760L)]
    [InlineData("", null)]
    [InlineData("MiB", null)]
    [InlineData("-1", null)]
    [InlineData("1,5MB", null)]
    [InlineData("10M", null)]
    [InlineData("99999999999GiB", null)]
    public void Parse_Text_ReturnsItsBytesOrNull(string text, long? bytes) => Assert.Equal(bytes, ByteSize.Parse(text));

    [Theory]
    [InlineData(0, "0B")]
    [InlineData(1536, "1.5KiB")]
    [InlineData(10_485_760, "10MiB")]
    public void Format_Size_IsAValidOptionValue(long bytes, string text) =>
        Assert.Equal((text, bytes), (ByteSize.Format(bytes), ByteSize.Parse(text)));
}
