using System.Reflection;
using Orleans.Doozer.Runtime.Node;

namespace Orleans.Doozer.Runtime.Tests;

/// <summary>The product matches these internal types by name, so the compiler would not notice if Orleans renamed them.</summary>
public sealed class OrleansInternalsTests
{
    [Fact]
    public void DevelopmentTable_InThisOrleans_HasTheExpectedName()
    {
        var name = typeof(StoreBootstrap).GetField("DevelopmentTableType", BindingFlags.NonPublic | BindingFlags.Static)!;
        var tables = typeof(ISiloBuilder).Assembly.GetTypes().Where(type => type.IsAssignableTo(typeof(IMembershipTable)));

        Assert.Contains((string?)name.GetValue(null), tables.Select(type => type.Name));
    }

    [Fact]
    public void CancellationExtension_InThisOrleans_HasTheExpectedName() => Assert.Contains(
        [typeof(IGrain).Assembly, typeof(IClusterClient).Assembly],
        assembly => assembly.GetType(DoozerCallExtensions.CancellationContract) is not null);
}
