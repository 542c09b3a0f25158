using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Orleans.Doozer.Clustering;
using Orleans.Serialization;

namespace Doozer.Silo.Tests;

/// <summary>Tests that a silo can send the libraries' exceptions, whichever part of Doozer it uses.</summary>
public sealed class ExceptionSerializationTests
{
    private const string Uri = "doozer:?ca=127.0.0.1:8046";

    [Fact]
    public void Exception_SiloWithClustering_ReachesTheCaller() => AssertSent(silo => silo.UseDoozerClustering(_ => { }));

    [Fact]
    public void Exception_SiloWithAStore_ReachesTheCaller() => AssertSent(silo => silo.AddDoozer(_ => { }));

    [Fact]
    public void Exception_SiloWithAClient_ReachesTheCaller() => AssertSent(silo => silo.Services.AddDoozerClient(Uri));

    [Fact]
    public void Exception_SiloWithAKeyedClient_ReachesTheCaller() =>
        AssertSent(silo => silo.Services.AddKeyedDoozerClient("other", Uri));

    private static void AssertSent(Action<ISiloBuilder> configure)
    {
        // Only the silo's exception settings are resolved, so it opens no store and no port.
        using var silo = new ServiceCollection().AddOrleans(configure).BuildServiceProvider();
        var settings = silo.GetRequiredService<IOptions<ExceptionSerializationOptions>>();
        using var sender = new ServiceCollection().AddSerializer().AddSingleton(settings).BuildServiceProvider();
        using var caller = new ServiceCollection().AddSerializer().BuildServiceProvider();
        var thrown = new DoozerOutcomeUnknownException("no answer", new RegisterUnavailableException("no majority"));

        var bytes = sender.GetRequiredService<Serializer>().SerializeToArray<Exception>(thrown);
        var received = caller.GetRequiredService<Serializer>().Deserialize<Exception>(bytes);

        var error = Assert.IsType<DoozerOutcomeUnknownException>(received);
        Assert.Equal(DoozerErrorCode.OutcomeUnknown, error.Code);
        Assert.Equal("no majority", Assert.IsType<RegisterUnavailableException>(error.InnerException).Message);
    }
}
