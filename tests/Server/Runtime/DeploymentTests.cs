using Microsoft.Extensions.Hosting.Internal;

namespace Orleans.Doozer.Runtime.Tests;

public sealed class DeploymentTests
{
    [Theory]
    [InlineData("Production", "shop", true)]
    [InlineData("Staging", "shop", true)]
    [InlineData("Development", "shop", false)]
    [InlineData("Production", "GetDocument.Insider", false)]
    public void Host_ByEnvironmentAndProgram_IsDeployedOrNot(string environment, string program, bool isDeployed) =>
        Assert.Equal(isDeployed, Deployment.IsDeployed(new HostingEnvironment { EnvironmentName = environment }, program));
}
