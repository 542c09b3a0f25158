using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Integration.Tests;

public sealed class KeyApplicationNameTests
{
    [Theory]
    [InlineData(null, null, "web")]
    [InlineData("web", null, "web")]
    [InlineData(null, "cookies", "cookies")]
    [InlineData("cookies", "cookies", "cookies")]
    [InlineData("cookies", "web", "web")]
    public async Task ApplicationName_WithoutAConflict_IsTheLastOne(string? before, string? after, string name)
    {
        using var services = Build(before, after);

        await services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync();

        Assert.Equal(name, services.GetRequiredService<IOptions<DataProtectionOptions>>().Value.ApplicationDiscriminator);
    }

    [Fact]
    public async Task Start_AnotherNameWasSetEarlier_FailsWithBothRemedies()
    {
        using var services = Build(before: "cookies", after: null);

        var error = await Assert.ThrowsAsync<InvalidOperationException>(
            () => services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync());

        Assert.Matches("'cookies', move .* 'web', delete", error.Message);
    }

    private static ServiceProvider Build(string? before, string? after)
    {
        var builder = WebApplication.CreateBuilder();
        var keys = builder.Services.AddDataProtection();
        _ = before is null ? keys : keys.SetApplicationName(before);
        keys.PersistKeysToDoozer("web");
        _ = after is null ? keys : keys.SetApplicationName(after);
        return builder.Services.BuildServiceProvider();
    }
}
