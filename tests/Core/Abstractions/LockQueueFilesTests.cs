namespace Orleans.Doozer.Tests;

public sealed class LockQueueFilesTests
{
    [Theory]
    [InlineData("a", "2 1", "Holds Waits")]
    [InlineData("a", "3 shared/1 shared/2 shared/4", "Shares Shares Waits Waits")]
    [InlineData("a", "1 shared/2", "Holds Waits")]
    [InlineData("shared", "1 2", "Holds Waits")]
    [InlineData("shared", "shared/1 2", "Shares Waits")]
    public void Decode_FilesOfOneLock_HaveTheirStatesInOrderOfArrival(string name, string files, string expected)
    {
        var queue = LockQueueFiles.Decode(files.Split(' '), file => $"{LockFile.PathOf(name)}/{file}");

        Assert.Equal(expected, string.Join(' ', queue.Select(entry => entry.State)));
    }

    [Fact]
    public void EscapedElectionPrefix_IsTheEscapedPrefix() =>
        Assert.Equal(LockQueueFiles.EscapedElectionPrefix, DoozerPath.Escape(LockQueueFiles.ElectionPrefix));
}
