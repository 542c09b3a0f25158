using System.Reflection;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Time.Testing;

namespace Orleans.Doozer.Client.Tests;

/// <summary>Reading Data Protection keys while the cluster is unreachable.</summary>
public sealed class KeyOutageTests
{
    [Fact]
    public void GetAllKeys_DuringAnOutage_FailsWithoutACallUntilTheNextRetry()
    {
        var time = new FakeTimeProvider();
        var doozer = DispatchProxy.Create<IDoozer, EmptyStore>();
        var store = (EmptyStore)doozer;
        var services = new ServiceCollection().AddLogging().AddSingleton(doozer).AddSingleton<TimeProvider>(time);
        services.AddDataProtection().PersistKeysToDoozer("shop");
        using var provider = services.BuildServiceProvider();
        var keys = provider.GetRequiredService<IKeyManager>();

        Assert.Throws<DoozerUnavailableException>(keys.GetAllKeys);
        store.IsReachable = true;
        Assert.Throws<DoozerUnavailableException>(keys.GetAllKeys);
        Assert.Equal(1, store.Calls);

        time.Advance(TimeSpan.FromSeconds(3));
        Assert.Empty(keys.GetAllKeys());
        Assert.Empty(keys.GetAllKeys());
        Assert.Equal(3, store.Calls);
    }

    /// <summary>Answers <see cref="IDoozer.WalkAsync"/> with no files.</summary>
    public class EmptyStore : DispatchProxy
    {
        public bool IsReachable { get; set; }

        public int Calls { get; private set; }

        protected override object? Invoke(MethodInfo? targetMethod, object?[]? args)
        {
            Calls++;
            return IsReachable ? AsyncEnumerable.Empty<DoozerEntry>() : throw new DoozerUnavailableException("unreachable");
        }
    }
}
