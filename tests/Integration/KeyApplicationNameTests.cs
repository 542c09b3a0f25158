using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Integration.Tests;

public sealed class KeyApplicationNameTests
{
    [Theory]
    [InlineData(null, null, "web", false)]
    [InlineData("web", null, "web", false)]
    [InlineData("cookies", null, "web", true)]
    [InlineData(null, "cookies", "cookies", false)]
    public void ApplicationName_SetBeforeOrAfter_IsTheLastOneAndWarnsIfReplaced(
        string? before, string? after, string name, bool warns)
    {
        using var log = new LogLines();
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders().AddProvider(log);
        var keys = builder.Services.AddDataProtection();
        _ = before is null ? keys : keys.SetApplicationName(before);
        keys.PersistKeysToDoozer("web");
        _ = after is null ? keys : keys.SetApplicationName(after);
        using var services = builder.Services.BuildServiceProvider();

        Assert.Equal(name, services.GetRequiredService<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator);
        Assert.Equal(warns, log.Of("Orleans.Doozer.KeyFiles").Any(line => line.Contains("'cookies'", StringComparison.Ordinal)));
    }
}
