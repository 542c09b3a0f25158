namespace Doozer.Cli.Tests;

/// <summary>Tests the check of the C library's version.</summary>
public sealed class SystemLibrariesTests
{
    [Theory]
    [InlineData("2.28", true)]
    [InlineData("2.9", true)]
    [InlineData("2.34", false)]
    [InlineData("2.41.9000", false)]
    [InlineData("unknown", false)]
    public void Glibc_ByVersion_IsRejectedOnlyIfKnownToBeTooOld(string version, bool isRejected) =>
        Assert.Equal(isRejected, SystemLibraries.DescribeGlibc(version) is not null);
}
