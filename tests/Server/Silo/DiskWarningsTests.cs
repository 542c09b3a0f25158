using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

public sealed class DiskWarningsTests
{
    private const long MiB = 1L << 20;

    [Theory]
    [InlineData(2048, 1_000_000, false)]
    [InlineData(900, 1_000_000, true)]
    [InlineData(200, 1024, false)]
    [InlineData(100, 1024, true)]
    [InlineData(20, 1024, false)]
    public void Warning_LowDiskSpace_ComesBeforeTheDiskIsFull(long free, long total, bool isTold)
    {
        var warning = DiskWarnings.Describe("db1", free * MiB, total * MiB) ?? "";

        Assert.Equal(isTold, warning.Contains($"db1 has only {free} MiB", StringComparison.Ordinal));
    }

    private const string Root = "27 1 8:1 / / rw - ext4 /dev/sda1 rw\n";

    // These are the mounts that systemd shows to a service with its own user.
    private const string Service = Root + "60 27 0:50 / /var/lib/private ro - tmpfs tmpfs ro\n61 60 8:1 /var/lib/private/doozerd /var/lib/private/doozerd rw - ext4 /dev/sda1 rw\n";

    [Theory]
    [InlineData("/data/doozer", "/dev/sdb1 /data ext4 defaults 0 2", Root, "/dev/sdb1")]
    [InlineData("/data", "# disks\n\n  UUID=1-2\t/data/\text4\tnofail,noatime", Root, "UUID=1-2")]
    [InlineData("/data/doozer", "/dev/sdb1 /data ext4 noauto,x-systemd.automount 0 2", Root, "/dev/sdb1")]
    [InlineData("/my data/d", "/dev/sdb1 /my\\040data ext4 defaults", Root, "/dev/sdb1")]
    [InlineData("/data/doozer", "/dev/sdb1 /link ext4 defaults", Root, "/dev/sdb1")]
    [InlineData("/data/doozer", "/dev/sdb1 /data ext4 defaults\n/dev/sdc1 /data/doozer ext4 defaults", Root + "30 27 8:17 / /data rw - ext4 /dev/sdb1 rw", "/dev/sdc1")]
    [InlineData("/var/lib/private/doozerd", "/dev/sdb1 /var/lib/private/doozerd ext4 defaults", Service, "/dev/sdb1")]
    [InlineData("/data/doozer", "/dev/sdb1 /data ext4 defaults 0 2", Root + "30 27 8:17 / /data rw - ext4 /dev/sdb1 rw", null)]
    [InlineData("/my data/d", "/dev/sdb1 /my\\040data ext4 defaults", Root + "30 27 8:17 / /my\\040data rw - ext4 /dev/sdb1 rw", null)]
    [InlineData("/var/lib/private/doozerd", "/dev/sdb1 /var/lib/private/doozerd ext4 defaults", Root + "61 27 8:17 / /var/lib/private/doozerd rw - ext4 /dev/sdb1 rw", null)]
    [InlineData("/data/doozer", "/dev/sdb1 /data ext4 defaults", Root + "30 27 8:33 / /data/doozer rw - ext4 /dev/sdc1 rw", null)]
    [InlineData("/data/doozer", "/dev/sda1 /data btrfs subvol=@/data", "27 1 0:9 /@ / rw - btrfs /dev/sda1 rw,subvol=/@\n30 27 0:9 /@/data /data rw - btrfs /dev/sda1 rw,subvol=/@/data", null)]
    [InlineData("/data/doozer", "/dev/sdb1 /data ext4 noauto\n#/dev/sdb1 /data ext4 defaults\n/dev/sdc1 /database ext4 defaults", Root, null)]
    [InlineData("/data/doozer", "/dev/sda1 / ext4 defaults\n/dev/sda2 none swap sw\n/dev/sda3 swap swap sw\ntmpfs /data tmpfs size=1G\n/data /data none bind", Root, null)]
    [InlineData("/data/doozer", "/dev/sda1 / ext4 defaults", "", null)]
    public void FindMissing_DiskOfTheDirectory_IsNamedOnlyWhileItIsNotMounted(string directory, string wanted, string mounted, string? disk) =>
        Assert.Equal(disk, DiskWarnings.FindUnmounted(directory, wanted, mounted, path => path == "/link" ? "/data" : path)?.Disk);
}
