using Orleans.Doozer.Security;
using Orleans.Doozer.Server;

namespace Doozer.Silo.Tests;

public sealed class WebUiNoticeTests
{
    [Theory]
    [InlineData(null, null, "the cluster's secret")]
    [InlineData(null, "reader", "the cluster's secret")]
    [InlineData("writer", "reader", "a password")]
    public void Notice_NodeHasASecret_NamesTheCredentialThatAllowsEditing(string? readWrite, string? readOnly, string expected)
    {
        var settings = new NodeSettings(new("node", 1), null)
        {
            Identity = ClusterIdentity.FromSecret(ClusterSecret.Create()),
            ReadWriteSecret = readWrite,
            ReadOnlySecret = readOnly,
        };

        Assert.Contains(expected, WebUi.DescribeAccess(settings), StringComparison.Ordinal);
    }
}
