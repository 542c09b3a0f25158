using System.Net;
using System.Security.Claims;
using System.Security.Cryptography;
using System.Xml;
using Microsoft.AspNetCore.Authentication;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.DataProtection;
using Microsoft.AspNetCore.DataProtection.KeyManagement;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Orleans.Doozer.Integration.Tests;

/// <summary>Instances of a web application that share the keys of their cookies.</summary>
[Collection(ClusterTests.Name)]
public sealed class KeyTests(SharedCluster shared)
{
    private const string Scheme = "Cookies";
    private readonly string _application = shared.NewDirectory();

    [Fact]
    public async Task SignIn_AtOneInstance_IsValidAtAnotherAndAfterAllWereReplaced()
    {
        using var browser = new HttpClient(new SocketsHttpHandler { CookieContainer = new CookieContainer() });
        await using (var first = await StartAsync())
        await using (var second = await StartAsync())
        {
            await browser.GetStringAsync(new Uri($"{first.Urls.Single()}/in"));
            Assert.Equal("ann", await browser.GetStringAsync(new Uri($"{second.Urls.Single()}/who")));
        }

        await using var next = await StartAsync();
        Assert.Equal("ann", await browser.GetStringAsync(new Uri($"{next.Urls.Single()}/who")));
    }

    [Fact]
    public async Task Key_RevokedByAnotherInstance_IsRejectedAndItsSuccessorAccepted()
    {
        await using var first = await StartAsync();
        await using var second = await StartAsync();
        var (writer, reader) = (first.Services.GetDataProtector("test"), second.Services.GetDataProtector("test"));
        var old = writer.Protect("old");
        Assert.Equal("old", reader.Unprotect(old));

        first.Services.GetRequiredService<IKeyManager>().RevokeAllKeys(DateTimeOffset.UtcNow);

        // ASP.NET Core reloads for an unknown key just after startup, but never for a known one: only the watch reveals this.
        await shared.Cluster.UntilAsync(
            () => IsRejected(writer, old) && IsRejected(reader, old), "an instance still accepts the revoked key");
        var fresh = writer.Protect("new");
        await shared.Cluster.UntilAsync(() => !IsRejected(reader, fresh), "the other instance does not know the new key");

        static bool IsRejected(IDataProtector protector, string data) =>
            Record.Exception(() => protector.Unprotect(data)) is CryptographicException;
    }

    [Fact]
    public async Task KeyFile_CopiedFromTheFileSystem_UnprotectsOldData()
    {
        var folder = Directory.CreateTempSubdirectory();
        var old = DataProtectionProvider.Create(folder, keys => keys.SetApplicationName(_application))
            .CreateProtector("test").Protect("old");
        var key = await File.ReadAllBytesAsync(folder.GetFiles().Single().FullName);
        folder.Delete(recursive: true);
        await shared.Client.CreateAsync(KeyPath("copied"), key);

        await using var instance = await StartAsync();

        Assert.Equal("old", instance.Services.GetDataProtector("test").Unprotect(old));
    }

    [Fact]
    public async Task KeyFile_NotXml_IsNamedInTheError()
    {
        await shared.Client.CreateAsync(KeyPath("notes"), Bytes.Of("plain text"));
        await using var instance = await StartAsync();

        var error = Assert.Throws<XmlException>(() => instance.Services.GetRequiredService<IKeyManager>().GetAllKeys());

        Assert.Contains(KeyPath("notes"), error.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null, null, "web", false)]
    [InlineData("web", null, "web", false)]
    [InlineData("cookies", null, "web", true)]
    [InlineData(null, "cookies", "cookies", false)]
    public void ApplicationName_SetBeforeOrAfter_IsTheLastOneAndWarnsIfReplaced(string? before, string? after, string name, bool warns)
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

    private string KeyPath(string name) => $"/keys/{DoozerPath.Escape(_application)}/{name}";

    private async Task<WebApplication> StartAsync()
    {
        var builder = WebApplication.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.Services.AddSingleton(shared.Client);
        builder.Services.AddDataProtection().PersistKeysToDoozer(_application);
        builder.Services.AddAuthentication(Scheme).AddCookie(Scheme);
        var instance = builder.Build();
        instance.Urls.Add("http://127.0.0.1:0");
        instance.MapGet("/in", (HttpContext context) => context.SignInAsync(new ClaimsPrincipal(new ClaimsIdentity([new Claim(ClaimTypes.Name, "ann")], Scheme))));
        instance.MapGet("/who", (HttpContext context) => context.User.Identity?.Name ?? "nobody");
        await instance.StartAsync();
        return instance;
    }
}
