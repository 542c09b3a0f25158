namespace Orleans.Doozer.Runtime.Tests;

public sealed class VolatileDirectoryTests
{
    [Theory]
    [InlineData("overlay", true)]
    [InlineData("fuse.fuse-overlayfs", true)]
    [InlineData("tmpfs", true)]
    [InlineData("ramfs", true)]
    [InlineData("ext4", false)]
    [InlineData("xfs", false)]
    [InlineData("virtiofs", false)]
    [InlineData("nfs4", false)]
    public void Warning_ForAFileSystem_NamesTheDirectoryOnlyIfItIsVolatile(string fileSystem, bool isVolatile) => Assert.Equal(
        isVolatile, VolatileDirectory.Describe("/data", fileSystem)?.Contains("'/data'", StringComparison.Ordinal) == true);

    [Fact]
    public void Warning_DirectoryCannotBeExamined_IsAbsent() =>
        Assert.Null(VolatileDirectory.FindWarning(Path.Combine(Path.GetTempPath(), "no", "such", "directory")));
}
