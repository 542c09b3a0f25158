using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;

namespace Orleans.Doozer.Integration.Tests.Embedding;

[Trait(Tier.Name, Tier.Ci)]
public sealed class KeyStartupTests
{
    [Fact]
    public async Task Silo_DataProtectionIsRegisteredBeforeOrleans_StartsAndThenLoadsTheKeys()
    {
        using var log = new LogLines();
        using var host = ApplicationSilo.Build(
            silo => silo.AddRole("storage").Configure<DoozerClientOptions>(client => client.RequestTimeout = TestTimes.Hang * 2),
            log,
            before: services => services.AddDataProtection().PersistKeysToDoozer("shop").Services.AddAntiforgery());

        await Task.Run(() => host.StartAsync()).WaitAsync(TestTimes.Hang);

        await host.Services.GetRequiredService<IDoozer>().FollowAsync("/keys/shop/*")
            .FirstAsync(keys => keys.Files.Count > 0).AsTask().WaitAsync(TestTimes.Hang);
        var protector = host.Services.GetDataProtector("test");
        Assert.Equal("text", protector.Unprotect(protector.Protect("text")));
        Assert.Empty(log.Of("Microsoft.AspNetCore.DataProtection.KeyManagement.KeyRingProvider"));
        await host.StopAsync();
    }
}
