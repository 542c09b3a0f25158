namespace Orleans.Doozer.Runtime.Tests;

public sealed class VolatileDirectoryTests
{
    private const string Container = "20 1 0:50 / / rw,relatime master:7 - overlay overlay rw\n";
    private const string Pod = "/var/lib/kubelet/pods/7/volumes/kubernetes.io~";

    [Theory]
    [InlineData("overlay", true)]
    [InlineData("fuse.fuse-overlayfs", true)]
    [InlineData("tmpfs", true)]
    [InlineData("ramfs", true)]
    [InlineData("ext4", false)]
    [InlineData("xfs", false)]
    [InlineData("virtiofs", false)]
    [InlineData("nfs4", false)]
    public void Warning_ForAFileSystem_NamesTheDirectoryOnlyIfItIsVolatile(string fileSystem, bool isVolatile) =>
        Assert.Equal(isVolatile, IsVolatile("/data", $"20 1 0:50 / / rw - {fileSystem} source rw"));

    [Theory]
    [InlineData("/data/doozer", "", true)]
    [InlineData("/data/doozer", "21 20 8:1 /var/lib/docker/volumes/shop/_data /data rw - ext4 /dev/sda1 rw", false)]
    [InlineData("/database", "21 20 8:1 /shop /data rw - ext4 /dev/sda1 rw", true)]
    [InlineData("/my data", @"21 20 8:1 /shop /my\040data rw - ext4 /dev/sda1 rw", false)]
    [InlineData("/data", $"21 20 8:1 {Pod}empty-dir/data /data rw - ext4 /dev/sda1 rw", true)]
    [InlineData("/data", $"21 20 8:1 {Pod}csi/pvc/mount /data rw - ext4 /dev/sda1 rw", false)]
    [InlineData("/data", "21 20 8:1 /io.containerd.grpc.v1.cri/containers/7/volumes/8 /data rw - ext4 /dev/sda1 rw", true)]
    [InlineData("/data/a", "21 20 0:7 / /data rw - tmpfs tmpfs rw\n22 21 8:1 / /data/a rw - ext4 /dev/sda1 rw", false)]
    [InlineData("/data/a", "21 20 8:1 / /data/a rw - ext4 /dev/sda1 rw\n22 20 0:7 / /data rw - tmpfs tmpfs rw", true)]
    [InlineData("/data", "22 21 8:1 / /data rw - ext4 /dev/sda1 rw\n21 20 0:7 / /data rw - tmpfs tmpfs rw", false)]
    public void Directory_InAContainer_IsJudgedByTheVisibleMount(string directory, string mounts, bool isVolatile) =>
        Assert.Equal(isVolatile, IsVolatile(directory, Container + mounts));

    [Theory]
    [InlineData("btrfs", "/etc/hosts", "/data", true)]
    [InlineData("zfs", "/etc/hosts", "/data", true)]
    [InlineData("ext4", "/run/.containerenv", "/data", true)]
    [InlineData("btrfs", "/etc/hosts", "/volume/data", false)]
    [InlineData("zfs", "/boot", "/data", false)]
    public void Root_OfAnyType_IsVolatileOnlyInAContainer(string type, string mounted, string directory, bool isVolatile)
    {
        var mounts = $"""
            20 1 0:50 / / rw - {type} source rw
            21 20 8:1 /other {mounted} rw - ext4 /dev/sda1 rw
            22 20 0:50 /volumes/shop /volume rw - {type} source rw
            """;

        Assert.Equal(isVolatile, IsVolatile(directory, mounts));
    }

    [Theory]
    [InlineData("")]
    [InlineData("not a table")]
    public void Mount_TableIsUnusable_IsUnknown(string table) => Assert.Null(MountTable.Find("/data", table));

    private static bool IsVolatile(string directory, string mounts) =>
        VolatileDirectory.Describe(directory, MountTable.Find(directory, mounts)!)
            ?.Contains($"'{directory}'", StringComparison.Ordinal) == true;
}
