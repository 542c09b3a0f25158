using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Client.Tests;

public sealed class DeferredLoggersTests
{
    [Fact]
    [Trait(Tier.Name, Tier.Ci)]
    public async Task Entry_WrittenWhileTheFactoryIsBeingCreated_ArrivesAfterwardsInOrder()
    {
        using var log = new LogLines();
        var services = new ServiceCollection();
        DeferredLoggers.AddTo(services);
        ILogger? logger = null;
        services.AddSingleton<ILoggerFactory>(silo =>
        {
            logger = silo.GetRequiredService<DeferredLoggers>().CreateLogger("journal");
            Write("early");
            return log;
        });
        await using var provider = services.BuildServiceProvider();

        provider.GetRequiredService<ILoggerFactory>();
        Write("late");
        await log.UntilAsync("late");

        Assert.Equal(["early", "late"], log.Of("journal"));

        void Write(string text) => logger!.Log(LogLevel.Warning, default, text, null, (state, _) => state);
    }
}
