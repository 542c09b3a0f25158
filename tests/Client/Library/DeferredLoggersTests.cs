using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Orleans.Doozer.Client.Tests;

public sealed class DeferredLoggersTests
{
    [Fact]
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
        await provider.GetRequiredService<DeferredLoggers>().Resolved.WaitAsync(TestTimes.Hang);
        Write("late");

        Assert.Equal(["early", "late"], log.Of("journal"));

        void Write(string text) => logger!.Log(LogLevel.Warning, default, text, null, (state, _) => state);
    }
}
