using System.Net;
using System.Text;
using Microsoft.Extensions.Time.Testing;
using Orleans.Doozer.Runtime.Access;

namespace Orleans.Doozer.Runtime.Tests.Access;

public sealed class AuthenticationTests
{
    private static readonly IPEndPoint Client = IPEndPoint.Parse("192.0.2.1:1");

    [Theory]
    [InlineData("write", "read", "write", true, true)]
    [InlineData("write", "read", "read", true, false)]
    [InlineData("write", "read", "other", false, false)]
    [InlineData("write", "read", "", false, false)]
    [InlineData("write", null, "", true, false)]
    [InlineData("", "", "", true, true)]
    [InlineData(null, null, "", true, true)]
    public void Secret_Presented_GrantsItsRights(string? readWrite, string? readOnly, string given, bool reads, bool writes)
    {
        var secrets = new StoreSecrets(readWrite, readOnly);

        Assert.Equal(new(reads, writes), secrets.Match(Encoding.UTF8.GetBytes(given)));
        Assert.Equal(readWrite == "write", secrets.HasReadWrite);
        Assert.Equal(readOnly == "read", secrets.HasReadOnly);
    }

    [Fact]
    public async Task Throttle_TooManyFailures_DelaysThatAddressForASecond()
    {
        var time = new FakeTimeProvider();
        var throttle = new AuthenticationThrottle(time);

        // A canceled token fails only an attempt that has to wait.
        var canceled = new CancellationToken(canceled: true);
        await Assert.ThrowsAsync<IOException>(() => throttle.TryAsync(Client, () => throw new IOException(), canceled).AsTask());
        for (var i = 1; i < AuthenticationThrottle.FailuresPerSecond; i++)
        {
            Assert.True(await throttle.TryAsync(Client, () => new(true), canceled));
            Assert.False(await throttle.TryAsync(Client, () => new(false), canceled));
        }

        var delayed = throttle.TryAsync(Client, () => new(true), default).AsTask();
        Assert.False(delayed.IsCompleted);

        // Addresses are hashed, so a few of the others may share the delay.
        var others = Enumerable.Range(2, 10).Select(host => IPEndPoint.Parse($"192.0.2.{host}:1"));
        Assert.Contains(others, other => throttle.TryAsync(other, () => new(true), canceled).AsTask().IsCompletedSuccessfully);
        time.Advance(TimeSpan.FromSeconds(1));
        Assert.True(await delayed.WaitAsync(TestTimes.Hang));
    }

    [Theory]
    [InlineData("192.0.2.1", "192.0.2.1")]
    [InlineData("::ffff:192.0.2.1", "192.0.2.1")]
    [InlineData("2001:db8:1:2:3:4:5:6", "2001:db8:1:2::")]
    [InlineData(null, "255.255.255.255")]
    public void AddressGroup_OfAClient_IsItsAddressOrItsIPv6Network(string? address, string group) =>
        Assert.Equal(IPAddress.Parse(group), AddressGroup.Of(address is null ? null : IPAddress.Parse(address)));

    [Fact]
    public void AddressCounts_AtTheLimit_RejectOnlyThatIdentityUntilItReleases()
    {
        var counts = new AddressCounts(limit: 3);

        Assert.True(counts.TryAdd(identity: 1, 2));
        Assert.False(counts.TryAdd(identity: 1, 2));
        Assert.True(counts.TryAdd(identity: 1, 1));
        Assert.True(counts.TryAdd(identity: -2, 3));
        counts.Remove(identity: 1, 3);
        Assert.True(counts.TryAdd(identity: 1, 3));
    }
}
